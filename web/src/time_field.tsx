// A field for a date and a time, in the browser's time zone like all times of the page.
import { useLayoutEffect, useRef } from "preact/hooks";

// As an input of the type datetime-local has it.
function localText(time: number): string {
  return new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

interface Props {
  label: string;
  time: number | null; // null disables the field; NaN stands for an incomplete one
  set: (time: number) => void;
}

// A browser forgets a half-typed number whenever the value is set, so the field is written only
// when the time has been chosen in another way than by typing.
export function TimeField({ label, time, set }: Props) {
  const input = useRef<HTMLInputElement>(null);
  const shown = useRef<number | null>(null);
  useLayoutEffect(() => {
    if (Object.is(time, shown.current)) return;
    shown.current = time;
    input.current!.value = time === null || Number.isNaN(time) ? "" : localText(time);
  }, [time]);
  const read = () => {
    shown.current = new Date(input.current!.value).getTime();
    set(shown.current);
  };
  return (
    <input
      ref={input}
      type="datetime-local"
      step={1}
      aria-label={label}
      disabled={time === null}
      onInput={read}
    />
  );
}
