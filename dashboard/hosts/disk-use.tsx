import type { VNode } from 'preact';
import type { SpaceResource } from '../../src/api/hosts/space.ts';
import { volumeName } from '../data/data-names.ts';
import { capitalised, formatRelative } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { Loaded } from '../parts/notice.tsx';
import type { HostProps } from './props.ts';
import { formatMiB } from '../../src/lib/text/format-size.ts';

type Part = Omit<SpaceResource['uses'][number], 'disk'>;

const REST_SHARE_MIN = 0.01;

export function DiskUse({ peer }: HostProps): VNode {
  const space = useResource(`/kith/peers/${peer.id}/space`, { firstPausesMs: [500, 1_000, 2_000] });
  const age = space.data?.age_seconds ?? null;
  const measured = age !== null && `Measured ${formatRelative(Date.now() - age * 1_000, Date.now())}`;
  return (
    <Section
      title="What fills its disk"
      tools={<span class="muted">{space.data?.is_measuring ? 'Measuring…' : measured}</span>}
    >
      <Loaded from={space}>
        {({ uses, is_measuring: isMeasuring }) => {
          const disks = [...Map.groupBy(uses, ({ disk }) => disk)];
          if (disks.length === 0)
            return (
              <Empty text={isMeasuring ? 'This can take a minute.' : 'Kith cannot measure this disk now.'} />
            );
          return disks.map(([disk, parts]) => (
            <div key={disk} class="card stack">
              {disks.length > 1 && (
                <h3>{disk === 'volumes' ? 'The disk with the volumes' : "Kith's disk"}</h3>
              )}
              <Parts parts={disk === 'data' ? withRest(parts, peer.disk) : parts} />
            </div>
          ));
        }}
      </Loaded>
    </Section>
  );
}

/** Makes the parts add up to the host's gauge, which counts reserved space as used. */
function withRest(parts: readonly Part[], disk: HostProps['peer']['disk']): readonly Part[] {
  if (disk === null) return parts;
  const mib = parts.reduce((rest, part) => rest - part.mib, disk.total_mib - disk.free_mib);
  if (mib < disk.total_mib * REST_SHARE_MIN) return parts;
  return [...parts, { kind: 'files', name: 'Smaller parts, and what the file system reserves', mib }];
}

function partName({ kind, name, volume }: Part): string {
  if (volume === undefined) return capitalised(name);
  return volumeName(volume.name, volume.app) + (kind === 'volume' ? '' : ' (live copy)');
}

function Parts({ parts }: { readonly parts: readonly Part[] }): VNode {
  const largest = Math.max(...parts.map(({ mib }) => mib));
  return (
    <dl class="disk-use">
      {parts.map((part) => (
        <div key={part.name}>
          <dt>{partName(part)}</dt>
          <dd>
            <span class="bar good">
              <span style={{ width: `${(part.mib / largest) * 100}%` }} />
            </span>
            {formatMiB(part.mib)}
          </dd>
        </div>
      ))}
    </dl>
  );
}
