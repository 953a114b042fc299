package example;

import dev.cetera.junit.CeteraCluster;

/// Starts and uses a cluster of `cetera-junit`.
public class StartCluster {
    public static void main(String[] arguments) throws Exception {
        try (var cluster = CeteraCluster.builder().start()) {
            PutAndWatch.main(new String[] {cluster.leader().endpoint()});
        } catch (IllegalStateException e) {
            System.out.println("cannot start: " + e.getMessage());
        }
    }
}
