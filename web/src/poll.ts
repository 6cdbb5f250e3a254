// Repeats a request while a component is shown and the page is visible.
import { useEffect, useState } from "preact/hooks";

export interface Polled<T> {
  reply: T | null; // the last one that succeeded
  error: string; // empty if the last request succeeded
  failedSince: number;
}

const NOTHING = { reply: null, error: "", failedSince: 0 };

// `subject` names what is asked for: when it changes, the old reply is dropped, and while it is
// empty, nothing is asked. `interval` gives the pause in milliseconds after a reply, or after a
// failure (null). Only one request is under way at a time.
export function usePoll<T>(
  subject: string,
  ask: () => Promise<T>,
  interval: (reply: T | null) => number,
): Polled<T> {
  const [state, setState] = useState<Polled<T> & { subject: string }>({ ...NOTHING, subject });
  useEffect(() => {
    if (!subject) return;
    let last: Polled<T> = NOTHING;
    let timer = 0;
    let isBusy = false;
    let isOver = false;
    const poll = async () => {
      if (isBusy || document.hidden) return;
      clearTimeout(timer);
      isBusy = true;
      try {
        last = { ...NOTHING, reply: await ask() };
      } catch (why) {
        const error = (why as Error).message || "The dashboard gave no reason";
        last = { reply: last.reply, error, failedSince: last.failedSince || Date.now() };
      }
      isBusy = false;
      if (isOver) return;
      setState({ ...last, subject });
      timer = setTimeout(poll, interval(last.error ? null : last.reply));
    };
    void poll();
    document.addEventListener("visibilitychange", poll);
    return () => {
      isOver = true;
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", poll);
    };
  }, [subject]);
  return state.subject === subject ? state : NOTHING;
}
