import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { pathOf, type ApiError } from '../lib/api.ts';
import { withoutCodes } from '../lib/format.ts';
import { useRepeat } from '../lib/repeat.ts';
import { readStream } from '../lib/stream.ts';
import { Failure } from './notice.tsx';

const OUTPUT_CHARS_MAX = 200_000;
const NEAR_END_PX = 40;

/** Follows the end of its text unless the user has scrolled up. Screen readers read it only on request. */
export function Terminal({
  label,
  children,
}: {
  readonly label: string;
  readonly children: ComponentChildren;
}): VNode {
  const box = useRef<HTMLDivElement>(null);
  const old = box.current;
  const wasAtEnd = old === null || old.scrollHeight - old.scrollTop - old.clientHeight < NEAR_END_PX;
  useLayoutEffect(() => {
    if (wasAtEnd) box.current?.scrollTo(0, box.current.scrollHeight);
  });
  // Turning a phone wraps the lines differently, which would look as if the user had scrolled up.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => box.current?.scrollTo(0, box.current.scrollHeight));
    if (box.current !== null) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={box} class="output" role="log" aria-live="off" aria-label={label} tabIndex={0}>
      {children}
    </div>
  );
}

type OutputProps = { readonly label: string; readonly url: string; readonly isRunning: boolean };

/** The output of a build or release command. */
export function Output({ label, url, isRunning }: OutputProps): VNode {
  const [text, setText] = useState('');
  const [error, setError] = useState<ApiError | null>(null);
  useRepeat(`${url} ${isRunning}`, {
    async run(signal) {
      let whole = '';
      const onText = (chunk: string): void => {
        whole = (whole + chunk).slice(-OUTPUT_CHARS_MAX);
        setText(withoutCodes(whole));
        setError(null);
      };
      await readStream(pathOf(url), { signal, onText });
      // An agent that restarts ends the stream early.
      return isRunning ? 5_000 : null;
    },
    onError: setError,
  });
  return (
    <>
      <Failure error={error} />
      <Terminal label={label}>{text}</Terminal>
    </>
  );
}
