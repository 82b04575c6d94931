import { Fragment, type VNode } from 'preact';
import { jsonOrNull } from '../../src/lib/text/json-or-null.ts';
import { UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { hostLink } from '../lib/route.ts';
import { Badge, Section, RelativeTime } from '../parts/basics.tsx';
import { Table } from '../parts/table.tsx';
import { Maintenance, Restart, Scale, Stop } from '../running/dyno-actions.tsx';
import { HealthChecks } from '../running/health-checks.tsx';
import { hasWeb } from './app-url.ts';
import type { AppProps } from './props.ts';
import { LastLines } from '../running/last-lines.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

export function Dynos({ app }: AppProps): VNode {
  const usage = useResource(`/kith/apps/${app.id}/usage`, { everyMs: 10_000 });
  const memory = new Map(usage.data?.map(({ dyno, memory_mib }) => [dyno, formatMiB(memory_mib)]));
  return (
    <>
      <Section
        title="Formation"
        tools={app.may.operate && (hasWeb(app) || app.maintenance) && <Maintenance app={app} />}
      >
        <Table
          isCompact
          rows={app.formation}
          empty="No process types yet. Deploy with `git push kith main`."
          columns={{
            Type: ({ type }) => <b>{type}</b>,
            Command: ({ command }) => <Command text={command} />,
            Size: ({ size }) => size,
            Dynos: ({ type, quantity }) => (type === 'release' ? 'once per release' : quantity),
            Actions: (formation) =>
              app.may.scale && formation.type !== 'release' && <Scale formation={formation} />,
          }}
        />
      </Section>
      <Section title="Dynos" tools={app.may.restart && app.dynos.length > 0 && <Restart app={app} />}>
        <Table
          isCompact
          rows={app.dynos}
          empty="No dynos are running."
          columns={{
            Dyno: ({ name }) => <b>{name}</b>,
            State: ({ state, standby, last_end, check_problem, hint }) => (
              <>
                <Badge state={standby ? 'standby' : state} /> {standby && 'Gets no visitors. '}
                {state === 'crashed' ? last_end : check_problem && `Health check: ${check_problem}`}
                {hint !== undefined && <Hint text={hint} />}
              </>
            ),
            Host: ({ peer }) => (peer.id === '' ? 'none' : <a href={hostLink(peer)}>{peer.name}</a>),
            Release: ({ release }) => `v${release.version}`,
            Memory: ({ id }) => memory.get(id) ?? UNKNOWN,
            Since: ({ updated_at }) => <RelativeTime at={updated_at} />,
            Actions: (dyno) =>
              app.may.operate &&
              !app.formation.some(({ type }) => type === dyno.type) && <Stop dyno={dyno} />,
          }}
        />
      </Section>
      <Crashes app={app} />
      {app.formation.length > 0 && <HealthChecks app={app} />}
    </>
  );
}

function Crashes({ app }: AppProps): VNode | null {
  const { data } = useResource(`/kith/apps/${app.id}/crashes`, { everyMs: 10_000 });
  if (!data?.length) return null;
  return (
    <Section title="Crashes in the last 24 hours">
      {data.map(({ id, dyno, reason, count, peer, last_at, last_lines, hint }, at) => (
        <Fragment key={id}>
          <LastLines lines={last_lines} isOpen={at === 0}>
            <b>{dyno}</b> {reason}: {count > 1 && `${count} times, last `}on {peer.name},{' '}
            <RelativeTime at={last_at} />
          </LastLines>
          {hint !== undefined && <Hint text={hint} />}
        </Fragment>
      ))}
    </Section>
  );
}

/** Sets off the command at the end of a hint, for copying. */
function Hint({ text }: { readonly text: string }): VNode {
  const [words, command] = text.split(/(?<=: )(?=kith )/);
  return (
    <p>
      {words}
      {command !== undefined && <code>{command}</code>}
    </p>
  );
}

/** An image's command is a JSON list of words. */
function Command({ text }: { readonly text: string }): VNode {
  const words = jsonOrNull(text);
  if (!Array.isArray(words)) return <code>{text}</code>;
  if (words.length === 0) return <span class="muted">the image's entrypoint</span>;
  return (
    <code>
      {words
        .map(String)
        .map((word) => (/^\S+$/.test(word) ? word : JSON.stringify(word)))
        .join(' ')}
    </code>
  );
}
