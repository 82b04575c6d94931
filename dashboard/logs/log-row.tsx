import type { VNode } from 'preact';
import { formatMoment } from '../lib/format.ts';
import type { Line } from '../lib/log-buffer.ts';

type Props = {
  readonly line: Omit<Line, 'key'>;
  /** Leads to the lines around this one. */
  readonly link?: string | undefined;
  /** The text to mark. */
  readonly grep?: string | undefined;
  readonly isCurrent?: boolean;
};

export function LogRow({ line: { time, source, text }, link, grep = '', isCurrent }: Props): VNode {
  const at = grep === '' ? -1 : text.toLowerCase().indexOf(grep.toLowerCase());
  const end = at + grep.length;
  const content = (
    <>
      <time dateTime={time} title={time}>
        {formatMoment(Date.parse(time) || 0)}
      </time>{' '}
      <span class={source.startsWith('app') ? 'from-app' : 'from-platform'}>{source}</span>{' '}
      <bdi>{at === -1 ? text : [text.slice(0, at), <mark>{text.slice(at, end)}</mark>, text.slice(end)]}</bdi>
    </>
  );
  return (
    <div aria-current={isCurrent}>
      {link === undefined ? (
        content
      ) : (
        <a href={link} draggable={false}>
          {content}
        </a>
      )}
    </div>
  );
}
