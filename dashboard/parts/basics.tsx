import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { formatRelative, formatMoment } from '../lib/format.ts';
import { plainParts } from '../lib/plain-words.ts';

export type Tone = 'good' | 'warning' | 'error' | 'info';

const STATES: readonly (readonly [Tone, readonly string[]])[] = [
  [
    'good',
    ['alive', 'up', 'succeeded', 'current', 'ready', 'provisioned', 'live', 'direct', 'added', 'cert issued'],
  ],
  [
    'warning',
    ['starting', 'pending', 'running', 'unreachable', 'restarting', 'draining', 'degraded', 'maintenance'],
  ],
  ['good', ['connected']],
  ['warning', ['away', 'blocked', 'rolling', 'releasing']],
  ['error', ['halted', 'crashing', 'missing']],
  ['warning', ['relayed', 'changed', 'reconnecting', 'missed', 'partial', 'partly stopped', 'slow']],
  [
    'error',
    [
      'down',
      'database down',
      'errors',
      'release failed',
      'gone',
      'crashed',
      'failed',
      'lost',
      'removed',
      'offline',
    ],
  ],
];

export const toneOf = (state: string): Tone =>
  STATES.find(([, states]) => states.includes(state))?.[0] ?? 'info';

export function Badge({ state }: { readonly state: string }): VNode {
  return <span class={`badge ${toneOf(state)}`}>{state}</span>;
}

/** Shows a message in plain words, and the commands that it puts in backticks as code. */
export function Prose({ text }: { readonly text: string }): VNode {
  return (
    <>
      {plainParts(text, Date.now()).map(({ text: part, at, isCode }) => {
        if (at === undefined) return isCode ? <code>{part}</code> : part;
        return (
          <time dateTime={at} title={formatMoment(at)}>
            {part}
          </time>
        );
      })}
    </>
  );
}

export function Paragraphs({ texts }: { readonly texts: readonly string[] }): VNode {
  return (
    <>
      {texts.map((text) => (
        <p>
          <Prose text={text} />
        </p>
      ))}
    </>
  );
}

export function Empty({ text }: { readonly text: string }): VNode {
  return (
    <p class="empty">
      <Prose text={text} />
    </p>
  );
}

/** `3 hours ago` or `in 12 minutes`, with the exact time as its title. */
export function RelativeTime({ at }: { readonly at: string }): VNode {
  return (
    <time dateTime={at} title={formatMoment(at)}>
      {formatRelative(Date.parse(at), Date.now())}
    </time>
  );
}

/** For lists in which a person picks a moment. */
export function Time({ at }: { readonly at: string }): VNode {
  return (
    <time dateTime={at} title={formatRelative(Date.parse(at), Date.now())}>
      {formatMoment(at)}
    </time>
  );
}

/** A page's heading. It takes the focus, so that screen readers announce the page and Tab continues from there. */
export function Title({ text }: { readonly text: string }): VNode {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    document.title = `${text} · Kith`;
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [text]);
  return (
    <h1 ref={heading} tabIndex={-1}>
      {text}
    </h1>
  );
}

type SectionProps = {
  readonly title: string;
  readonly tools?: ComponentChildren;
  readonly children: ComponentChildren;
};

export function Section({ title, tools, children }: SectionProps): VNode {
  return (
    <section aria-label={title}>
      <div class="row spread">
        <h2>{title}</h2>
        <div class="row">{tools}</div>
      </div>
      {children}
    </section>
  );
}
