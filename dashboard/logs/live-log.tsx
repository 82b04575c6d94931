import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { pathOf, request, type ApiError } from '../lib/api.ts';
import { filterLines, LogBuffer, type Line } from '../lib/log-buffer.ts';
import { useRepeat } from '../lib/repeat.ts';
import { readStream } from '../lib/stream.ts';
import { Badge } from '../parts/basics.tsx';
import { Failure } from '../parts/notice.tsx';
import { Terminal } from '../parts/terminal.tsx';
import type { TabProps } from '../app/props.ts';
import { LogRow } from './log-row.tsx';

type Tail = { readonly lines: readonly Line[]; readonly error: ApiError | null };

const BACKLOG_LINES = 300;
/** A busy app sends lines faster than a phone can draw them. */
const DRAW_MS = 200;

export function LiveLog({ app, overview, filter }: TabProps & { readonly filter: string }): VNode {
  const { lines, error } = useTail(app.id);
  const [frozen, setFrozen] = useState<readonly Line[] | null>(null);
  const away = overview.peers.filter(({ state }) => state !== 'alive').map(({ name }) => name);
  const shown = frozen ?? lines;
  const rows = useMemo(
    () => filterLines(shown, filter).map((line) => <LogRow key={line.key} line={line} />),
    [shown, filter],
  );
  return (
    <>
      {error?.status !== null && <Failure error={error} />}
      <Terminal label="Log lines">
        {rows}
        {rows.length === 0 &&
          (shown.length === 0
            ? 'Waiting for log lines…'
            : 'None of the latest lines match. Press Search to look further back.')}
      </Terminal>
      <div class="row">
        <button onClick={() => setFrozen(frozen ? null : lines)}>{frozen ? 'Resume' : 'Pause'}</button>
        <Badge state={frozen ? 'paused' : error ? 'reconnecting' : 'live'} />
        {away.length > 0 && <span class="muted">Lines from {away.join(', ')} may be missing.</span>}
      </div>
    </>
  );
}

/** Each connection opens a new log session, because an agent forgets its sessions when it restarts. */
function useTail(app: string): Tail {
  const buffer = useMemo(() => new LogBuffer(), [app]);
  const [lines, setLines] = useState(buffer.lines);
  const [error, setError] = useState<ApiError | null>(null);
  useEffect(() => {
    const timer = setInterval(() => setLines(buffer.lines), DRAW_MS);
    return () => clearInterval(timer);
  }, [buffer]);
  useRepeat(app, {
    async run(signal) {
      const options = { body: { tail: true, lines: BACKLOG_LINES }, signal };
      const { body } = await request('POST', `/apps/${app}/log-sessions`, options);
      setError(null);
      const headers = { 'Last-Event-ID': buffer.resume() };
      await readStream(pathOf(body.logplex_url), { signal, headers, onText: (text) => buffer.push(text) });
      return 1_000;
    },
    onError: setError,
  });
  return { lines, error };
}
