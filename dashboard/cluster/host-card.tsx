import type { ComponentChildren, VNode } from 'preact';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { isJoining } from '../../src/api/hosts/joining.ts';
import { counted, formatNumber, UNKNOWN } from '../lib/format.ts';
import { plainApp } from '../lib/plain-words.ts';
import { appLink, hostLink } from '../lib/route.ts';
import { Badge, toneOf } from '../parts/basics.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

type Props = {
  readonly peer: PeerResource;
  readonly apps: readonly AppOverview[];
};

const NEARLY_FULL = 0.9;

const loadText = (load: number, cpus: number): string => `${formatNumber(load)} on ${counted(cpus, 'core')}`;
const sizeText = (used: number, total: number): string => `${formatMiB(used)} of ${formatMiB(total)}`;

export function HostCard({ peer, apps, children }: Props & { readonly children?: ComponentChildren }): VNode {
  const state = isJoining(peer, Date.now()) ? 'joining' : peer.state;
  return (
    <article class={`card stack host ${state}`} aria-label={peer.name}>
      <div class="row spread">
        <h3>
          <a class="name" href={hostLink(peer)}>
            {peer.name}
          </a>
        </h3>
        <div class="row">
          {peer.runtime === 'docker' && <span class="muted">Docker</span>}
          {peer.draining && peer.state === 'alive' && <Badge state="draining" />}
          <Badge state={state} />
        </div>
      </div>
      <Gauges peer={peer} />
      <HostDynos peer={peer} apps={apps} />
      {children}
    </article>
  );
}

export function HostDynos({ peer, apps }: Props): VNode {
  const dynos = apps.flatMap((app) => app.dynos).filter((dyno) => dyno.peer.id === peer.id);
  const others = peer.dynos - dynos.length;
  return (
    <ul class="dynos" aria-label={`Dynos on ${peer.name}`}>
      {dynos.map(({ id, app, name, state: reported }) => {
        const state = peer.state === 'unreachable' ? peer.state : reported;
        return (
          <li key={id}>
            <a class={`dyno ${toneOf(state)}`} href={appLink(app.name, 'dynos')}>
              <b>{plainApp(app.name)}</b> {plainApp(app.name) === app.name && name}{' '}
              <span class={state === 'up' ? 'unseen' : 'muted'}>{state}</span>
            </a>
          </li>
        );
      })}
      {others > 0 && <li class="muted">{counted(others, 'dyno')} of other apps</li>}
      {peer.dynos === 0 && <li class="muted">No dynos</li>}
    </ul>
  );
}

export function Gauges({ peer }: Pick<Props, 'peer'>): VNode {
  const { disk } = peer;
  return (
    <dl class="gauges">
      <Gauge name="Load" used={peer.load} total={peer.cpus} format={loadText} />
      <Gauge name="Memory" used={peer.memory_in_use_mib} total={peer.memory_mib} format={sizeText} />
      <Gauge
        name="Disk"
        used={disk && disk.total_mib - disk.free_mib}
        total={disk && disk.total_mib}
        format={sizeText}
      />
    </dl>
  );
}

type GaugeProps = {
  readonly name: string;
  readonly used: number | null;
  readonly total: number | null;
  readonly format: (used: number, total: number) => string;
};

function Gauge({ name, used, total, format }: GaugeProps): VNode {
  const isKnown = used !== null && total !== null && total > 0;
  const share = isKnown ? Math.min(used / total, 1) : 0;
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        <span class={`bar ${share < NEARLY_FULL ? 'good' : 'warning'}`}>
          <span style={{ width: `${share * 100}%` }} />
        </span>
        {isKnown ? format(used, total) : UNKNOWN}
      </dd>
    </div>
  );
}
