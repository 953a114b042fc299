package dev.cetera.lab.interop.packaging;

/// Where a unit has etcd's program and settings. [EtcdUnit#startEtcd] creates the files that the units name.
enum Shape {
    /// The unit of `etcd-server`.
    DEBIAN("/usr/bin/etcd", ""),
    /// As with Kubespray.
    VARIABLES("/usr/local/bin/etcd", """
            Type=notify
            EnvironmentFile=/etc/etcd.env
            ExecStart=/usr/local/bin/etcd
            Restart=always
            RestartSec=1s
            """),
    /// As in Kubernetes the Hard Way.
    FLAGS("/usr/local/bin/etcd", """
            Type=notify
            ExecStart=/usr/local/bin/etcd --name s1 --data-dir=/var/lib/etcd/default
            Restart=on-failure
            """),
    /// As with Pigsty.
    CONFIG_FILE("/usr/bin/etcd", """
            Type=notify
            User=etcd
            ExecStart=/usr/bin/etcd --config-file /etc/etcd.yml
            Restart=always
            """),
    /// A script adds the flags, and runs a link to the program.
    SCRIPT("/usr/local/bin/etcd", """
            Type=notify
            ExecStart=/usr/local/bin/start-etcd
            """),
    /// Active as soon as it is forked, with a separate WAL.
    SIMPLE("/usr/bin/etcd", """
            ExecStart=/usr/bin/etcd --data-dir /var/lib/etcd/default --wal-dir /var/lib/etcd/wal
            Restart=always
            """),
    /// A shell stays the main process, and is the only one that systemd signals. A user owns the program.
    WRAPPER("/opt/etcd", """
            User=etcd
            WorkingDirectory=/var/lib/etcd
            ExecStart=/bin/sh -c '/opt/etcd --version; /opt/etcd --data-dir default; exit $$?'
            KillMode=process
            """);

    final String program;
    final String settings;

    Shape(String program, String settings) {
        this.program = program;
        this.settings = settings;
    }
}
