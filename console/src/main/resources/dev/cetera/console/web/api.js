// Requests to the console's server, and hooks that tie them to a component's lifetime.
import { useEffect, useState } from "preact/hooks";

/** @typedef {Record<string, string | number | boolean | null | undefined>} Params */
/** @typedef {{endpoints: string[], user: string | null, allowWrites: boolean}} Settings */
/**
 * @template T
 * @typedef {{data?: T, error?: ApiError, overdue?: boolean, reload: () => void}} Resource
 */

const TOKEN = "cetera.token";
const RETRY_MILLIS = 2000;
const OVERDUE_MILLIS = 4000;
const TRANSIENT = ["UNAVAILABLE", "BUSY", "OFFLINE"];

export class ApiError extends Error {
  /**
   * @param {string} reason a reason of the server, or OFFLINE if that does not respond
   * @param {string} message
   */
  constructor(reason, message) {
    super(message);
    this.reason = reason;
  }
}

/** @param {unknown} thrown */
export function asApiError(thrown) {
  return thrown instanceof ApiError ? thrown : new ApiError("OFFLINE", "Check that ceteractl console is still running.");
}

/** Moves a token from the address bar to this origin's storage, so that bookmarks do not contain it. */
export function adoptToken() {
  const token = /^#token=([\w-]+)$/.exec(location.hash)?.[1];
  if (token) {
    localStorage.setItem(TOKEN, token);
    history.replaceState(null, "", "#/cluster");
  }
  return token !== undefined;
}

/**
 * Encodes the parameters that have a value.
 * @param {Params} params
 */
export function encode(params) {
  const present = Object.entries(params).filter(([, value]) => value !== undefined && value !== null && value !== false);
  return new URLSearchParams(present.map(([name, value]) => [name, String(value)])).toString().replaceAll("%2F", "/");
}

/**
 * Sends a request and passes on each message of the response.
 * @param {string} target
 * @param {RequestInit} init
 * @param {(message: any) => void} receive
 */
async function exchange(target, init, receive) {
  const response = await fetch(`/api/${target}`, {
    ...init,
    headers: { Authorization: `Bearer ${localStorage.getItem(TOKEN)}` },
  });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const lines = chunk.value.split("\n");
    lines[0] = pending + lines[0];
    pending = lines.pop() ?? "";
    for (const line of lines) {
      const message = JSON.parse(line);
      if (message.error) throw new ApiError(message.error.reason, message.error.message);
      receive(message);
    }
  }
}

/**
 * @param {string} target
 * @param {RequestInit} init
 * @returns {Promise<any>}
 */
function single(target, init) {
  return new Promise((resolve, reject) => {
    exchange(target, init, resolve).then(() => reject(asApiError(null)), (thrown) => reject(asApiError(thrown)));
  });
}

/**
 * @param {string} name
 * @param {Params} params
 */
export function read(name, params) {
  return single(`${name}?${encode(params)}`, {});
}

/**
 * @param {string} name
 * @param {Params} params
 */
export function change(name, params) {
  return single(name, { method: "POST", body: encode(params) });
}

/**
 * Passes on each message of a request that the caller starts. It fails if a message announces more and none follows.
 * @param {string} name
 * @param {Params} params
 * @param {RequestInit} init
 * @param {(message: any) => void} receive
 */
export async function stream(name, params, init, receive) {
  let complete = false;
  await exchange(`${name}?${encode(params)}`, init, (message) => {
    complete = message.done !== false;
    receive(message);
  });
  if (!complete) throw asApiError(null);
}

/**
 * Holds the latest message of a read or a stream. It repeats the request after a transient failure. With
 * `refreshMillis` it also repeats one that has ended, and is `overdue` while the next message is late.
 * @param {string | null} name null to send nothing
 * @param {Params} params
 * @param {{refreshMillis?: number, generation?: number, receive?: (message: any) => void}} [options] a new
 *   `generation` repeats the request and keeps the old data meanwhile
 * @returns {Resource<any>}
 */
export function useResource(name, params, { refreshMillis, generation, receive } = {}) {
  const target = `${name}?${encode(params)}`;
  const [state, setState] = useState(/** @type {{target?: string, data?: unknown, error?: ApiError, overdue?: boolean}} */ ({}));
  const [attempt, setAttempt] = useState(0);
  const reload = () => setAttempt((count) => count + 1);
  useEffect(() => {
    if (name === null) return undefined;
    const controller = new AbortController();
    let timer = 0;
    const expectMessage = () => {
      clearTimeout(timer);
      if (refreshMillis) timer = setTimeout(() => setState((previous) => ({ ...previous, overdue: true })), OVERDUE_MILLIS);
    };
    /** @param {number | undefined} millis */
    const repeatAfter = (millis) => {
      clearTimeout(timer);
      if (millis && !controller.signal.aborted) {
        timer = setTimeout(() => (document.hidden ? repeatAfter(millis) : reload()), millis);
      }
    };
    expectMessage();
    exchange(target, { signal: controller.signal }, (data) => {
      expectMessage();
      receive?.(data);
      setState({ target, data });
    }).then(
      () => repeatAfter(refreshMillis),
      (thrown) => {
        if (controller.signal.aborted) return;
        const error = asApiError(thrown);
        setState({ target, error });
        repeatAfter(TRANSIENT.includes(error.reason) ? RETRY_MILLIS : undefined);
      },
    );
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [target, attempt, generation]);
  return state.target === target ? { data: state.data, error: state.error, overdue: state.overdue, reload } : { reload };
}
