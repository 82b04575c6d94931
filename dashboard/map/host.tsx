import type { VNode } from 'preact';
import type { MapHost, Room } from '../../src/api/monitoring/map-types.ts';
import { counted } from '../lib/format.ts';
import { hostLink } from '../lib/route.ts';
import { Badge } from '../parts/basics.tsx';
import { formatSpan, type HostBox } from './arrange-map.ts';
import { Entries, EntryIcon, Fates, Sign } from './entries.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

const LOW_SHARE = 0.1;
const ICONS_MAX = 6;

export function Host({ box }: { readonly box: HostBox }): VNode {
  const { host, isLost, addresses, fates } = box;
  const note = noteOf(host, isLost);
  const look = isLost ? 'lost' : host.state === 'alive' ? 'alive' : 'silent';
  return (
    <li class={`${look} ${fates.length > 0 ? 'eventful' : ''}`}>
      <article class={`card map-host ${look}`} aria-label={host.name}>
        <div class="map-head">
          <Sign name={isLost ? 'lost' : 'host'} />
          <h3>
            <a href={hostLink(host)}>{host.name}</a>
          </h3>
          <Badge state={host.draining && host.state === 'alive' ? 'draining' : host.state} />
        </div>
        {addresses.length > 0 && (
          <ul class="map-addresses">
            {addresses.map(({ key, title, news }) => (
              <li key={key}>
                <a href="#/network" title="Floating address">
                  <Sign name="address" />
                  <span class="unseen">Floating address </span>
                  {title}
                  {news !== null && <span class="unseen"> {news}</span>}
                </a>
              </li>
            ))}
          </ul>
        )}
        {note !== null && <p class="map-note">{note}</p>}
        {!isLost && (
          <dl class="map-room">
            <Free name="Memory" room={host.memory} />
            <Free name="Disk" room={host.disk} />
          </dl>
        )}
        {isLost && <Fates fates={fates} />}
        <Contents box={box} />
        {!isLost && fates.length > 0 && (
          <div>
            <h4>{fates.some(({ isWaiting }) => isWaiting) ? 'Waiting or moved' : 'While it was away'}</h4>
            <Fates fates={fates} />
          </div>
        )}
      </article>
    </li>
  );
}

function noteOf({ state, silent_seconds: seconds, is_on: isOn }: MapHost, isLost: boolean): string | null {
  if (state === 'restarting') return 'Its agent is restarting or busy. Its apps keep running.';
  if (state === 'unreachable') return 'It does not answer. Its dynos stay until it counts as down.';
  if (!isLost) return null;
  const heard = seconds === undefined ? 'It does not answer.' : `Last heard ${formatSpan(seconds)} ago.`;
  return isOn ? `${heard} It is on, and only its agent is silent.` : heard;
}

function Free({ name, room }: { readonly name: string; readonly room: Room | null }): VNode | null {
  if (room === null || room.total_mib === 0) return null;
  const share = room.free_mib / room.total_mib;
  return (
    <div>
      <dt>{name}</dt>
      <dd title={`Of ${formatMiB(room.total_mib)}`}>
        {share < LOW_SHARE && (
          <b class="low" role="img" aria-label="Only">
            !
          </b>
        )}
        <b>{formatMiB(room.free_mib)}</b> free
        <span class={`bar ${share < LOW_SHARE ? 'warning' : 'good'}`}>
          <span style={{ width: `${(1 - share) * 100}%` }} />
        </span>
      </dd>
    </div>
  );
}

function Contents({ box }: { readonly box: HostBox }): VNode | null {
  const { apps, data, copies, fates, isFolded, isLost } = box;
  const all = [...apps, ...data, ...copies];
  if (all.length === 0) return isLost || fates.length > 0 ? null : <p class="map-note">No apps or data</p>;
  const groups = (
    <div class="map-groups">
      <Entries title="Apps" look="apps" entries={apps} />
      <Entries title="Data" look="data" entries={data} />
      <Entries title="Copies" look="copies" entries={copies} />
    </div>
  );
  if (!isFolded) return groups;
  const troubled = all.filter(({ state }) => state !== 'up' && state !== 'silent');
  const arrived = [...apps, ...data].filter(({ news }) => news !== null);
  const counts = [
    apps.length > 0 && counted(apps.length, 'app'),
    ...[...Map.groupBy(data, ({ kind }) => kind)].map(([kind, { length }]) => counted(length, kind)),
    copies.length > 0 && `${copies.length} ${copies.length === 1 ? 'copy' : 'copies'}`,
  ];
  const news = [...Map.groupBy(troubled, ({ state }) => state)].map(
    ([state, each]) => `${each.length} ${state}`,
  );
  if (arrived.length > 0) news.push(`${arrived.length} moved here`);
  const icons = [...new Set([...troubled, ...arrived, ...apps])];
  return (
    <details>
      <summary>
        <span class="map-icons">
          {icons.slice(0, ICONS_MAX).map((entry) => (
            <EntryIcon key={entry.key} entry={entry} />
          ))}
          {icons.length > ICONS_MAX && <span aria-hidden="true">…</span>}
        </span>
        <span class="map-counts">{counts.filter(Boolean).join(' · ')}</span>
        {news.length > 0 && <b class={troubled.length > 0 ? 'warning' : 'moved'}>{news.join(' · ')}</b>}
      </summary>
      {groups}
    </details>
  );
}
