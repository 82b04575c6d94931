import type { VNode } from 'preact';
import {
  describeFailover,
  describeLiveCopy,
  describeVerifying,
} from '../../src/api/survival/describe-live-copy.ts';
import type { VolumeResource, Warned } from '../../src/api/data/volume.ts';
import type { AppProps, TabProps } from '../app/props.ts';
import { filesLink } from '../files/links.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, optionalOf, textOf } from '../parts/fields.tsx';
import type { Action } from '../parts/form.tsx';
import { Changed, Loaded } from '../parts/notice.tsx';
import { Card } from './card.tsx';
import { Download, today } from './download.tsx';
import { HostSelect } from './host-select.tsx';
import { WHILE_COPYING } from './limits.ts';
import { LiveCopy, RemoveLiveCopy } from './live-copy.tsx';
import { Recover } from './recover.tsx';
import { Schedule } from './schedule.tsx';
import { TypeSelect } from './type-select.tsx';

type Props = AppProps & { readonly volume: VolumeResource };

export function Volumes({ app, overview }: TabProps): VNode {
  const volumes = useResource(`/kith/apps/${app.id}/volumes`, { everyMs: 2_000 });
  return (
    <Section title="Volumes" tools={app.may.operate && <Create app={app} />}>
      <Loaded from={volumes}>
        {(all) =>
          all.length === 0 ? (
            <Empty text="No volumes. Files outside a volume have no backup, and a restart can lose them." />
          ) : (
            <div class="stack">
              {all.map((volume) => (
                <VolumeCard key={volume.id} app={app} overview={overview} volume={volume} />
              ))}
            </div>
          )
        }
      </Loaded>
    </Section>
  );
}

function VolumeCard({ app, overview: { peers }, volume }: Props & TabProps): VNode {
  const { id, name, peer, state, mount, follower, live_copy: copy } = volume;
  const isAway = state === 'lost' || peers.some((host) => host.id === peer.id && host.state !== 'alive');
  const canChange = app.may.operate && !isAway;
  const facts = {
    Host: peer.name,
    Mount: mount === null ? 'not mounted' : `${mount.type}:${mount.path}`,
    Follower: follower?.name,
    'Live copy': copy && describeLiveCopy(copy),
    Verifying: (copy?.verification && describeVerifying(copy.verification)) ?? undefined,
    Failover: copy && describeFailover(copy),
    Problem: copy?.problem ?? undefined,
  };
  return (
    <Card name={name} state={isAway && state !== 'lost' ? 'unreachable' : state} facts={facts}>
      {app.may.operate && <Recover app={app.name} volume={name} isHidden={!isAway} />}
      {mayAdminister() && <Schedule subject={{ type: 'volume', app: app.name, name }} holder={peer.id} />}
      {canChange && peers.length > 1 && follower === undefined && <LiveCopy app={app.name} volume={name} />}
      {canChange && copy && <RemoveLiveCopy app={app.name} volume={name} />}
      {!isAway && app.may.download_volume && (
        <a class="button" href={filesLink(`volume.${id}`)}>
          Browse
        </a>
      )}
      {!isAway && app.may.download_volume && (
        <Download
          title={`Download ${name}`}
          path={`/kith/apps/${app.id}/volumes/${id}/backup`}
          fileName={`${app.name}-${name}-${today()}.tar.zst`}
        >
          <p>You get all files as one archive. Dynos that mount the volume may stop while it is packed.</p>
        </Download>
      )}
      {canChange && peers.length > 1 && <Move app={app} volume={volume} />}
      {app.may.operate && <Mount app={app} volume={volume} />}
      {app.may.operate && mount === null && <Destroy app={app} volume={volume} />}
    </Card>
  );
}

function Create({ app }: AppProps): VNode {
  const run = (form: FormData): Promise<Warned> =>
    api.post(`/kith/apps/${app.id}/volumes`, { name: textOf(form, 'name'), peer: optionalOf(form, 'peer') });
  return (
    <DialogButton
      title="Create a volume"
      action={{ name: 'Create', run, ...warningsAfter('The volume was created.') }}
    >
      <p>A volume is a folder that outlives dynos and releases. Dynos that mount it run on its host.</p>
      <Field label="Name" name="name" value="data" />
      <HostSelect none="This host" />
    </DialogButton>
  );
}

function Mount({ app, volume: { id, name, mount } }: Props): VNode {
  const verb = mount === null ? 'Mount' : 'Unmount';
  async function run(form: FormData): Promise<readonly string[]> {
    const wanted = mount === null ? { type: textOf(form, 'type'), path: textOf(form, 'path') } : null;
    const path = `/kith/apps/${app.id}/volumes/${id}` as const;
    return (await api.patch(path, { mount: wanted }, WHILE_COPYING)).warnings ?? [];
  }
  return (
    <DialogButton
      title={`${verb} ${name}`}
      action={{
        name: verb,
        run,
        hasResult: (warnings) => warnings.length > 0,
        result: (warnings) => <Changed text={`Mounted ${name}.`} warnings={warnings} />,
      }}
    >
      {mount === null ? (
        <>
          <TypeSelect app={app} />
          <Field
            label="Path"
            name="path"
            value={`/app/${name}`}
            hint="The dynos restart with the volume at this path."
          />
        </>
      ) : (
        <p>The {mount.type} dynos restart without the volume. Its files stay.</p>
      )}
    </DialogButton>
  );
}

function Doing({ app, volume }: AppProps & { readonly volume: string }): VNode {
  const { data } = useResource(`/kith/apps/${app.id}/volumes/${volume}`, { everyMs: 2_000 });
  return <p role="status">{data?.doing != null && `Kith is ${data.doing}.`}</p>;
}

function Move({ app, volume: { id, name, peer } }: Props): VNode {
  const run = (form: FormData): Promise<Warned> =>
    api.post(`/kith/apps/${app.id}/volumes/${id}/move`, { peer: textOf(form, 'peer') }, WHILE_COPYING);
  return (
    <DialogButton
      title={`Move ${name}`}
      action={{ name: 'Move', run, ...warningsAfter('The volume has moved.') }}
    >
      <p>
        Kith copies the files, and restarts the dynos on the new host. A database server stops for the whole
        copy.
      </p>
      <HostSelect holder={peer.id} isOther />
      <Doing app={app} volume={id} />
    </DialogButton>
  );
}

function Destroy({ app, volume: { id, name, peer } }: Props): VNode {
  const run = (): Promise<unknown> => api.delete(`/kith/apps/${app.id}/volumes/${id}`);
  return (
    <DialogButton title={`Destroy ${name}`} action={{ name: 'Destroy', run, confirm: name }}>
      <p>
        This destroys {name} with all its files. They stay in the trash on {peer.name} for a week.
      </p>
    </DialogButton>
  );
}

function warningsAfter(done: string): Pick<Action<Warned>, 'result' | 'hasResult'> {
  return {
    hasResult: ({ warnings }) => warnings !== undefined,
    result: ({ warnings = [] }) => <Changed text={done} warnings={warnings} />,
  };
}
