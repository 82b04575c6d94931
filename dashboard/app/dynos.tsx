import type { VNode } from 'preact';
import type { FormationResource } from '../../src/api/formation.ts';
import { request } from '../lib/api.ts';
import { formatMiB, UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { hostLink } from '../lib/route.ts';
import { Badge, Section, Time } from '../parts/basics.tsx';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Table } from '../parts/table.tsx';
import type { AppProps } from './props.ts';

export function Dynos({ app }: AppProps): VNode {
  const usage = useResource(`/kith/apps/${app.id}/usage`, { everyMs: 10_000 });
  const memory = new Map(usage.data?.map(({ dyno, memory_mib }) => [dyno, formatMiB(memory_mib)]));
  return (
    <>
      <Section title="Formation">
        <Table
          rows={app.formation}
          empty="No process types yet. Deploy with `git push kith main`."
          columns={{
            Type: ({ type }) => <b>{type}</b>,
            Command: ({ command }) => <code>{command}</code>,
            Size: ({ size }) => size,
            Dynos: ({ quantity }) => quantity,
            Actions: (formation) => app.may.scale && <Scale formation={formation} />,
          }}
        />
      </Section>
      <Section title="Dynos" tools={app.may.restart && app.dynos.length > 0 && <Restart app={app} />}>
        <Table
          rows={app.dynos}
          empty="No dynos are running."
          columns={{
            Dyno: ({ name }) => <b>{name}</b>,
            State: ({ state, last_end, check_problem }) => (
              <>
                <Badge state={state} /> {state === 'crashed' ? last_end : check_problem}
              </>
            ),
            Host: ({ peer }) => (peer.id === '' ? 'none' : <a href={hostLink(peer)}>{peer.name}</a>),
            Release: ({ release }) => `v${release.version}`,
            Memory: ({ id }) => memory.get(id) ?? UNKNOWN,
            Since: ({ updated_at }) => <Time at={updated_at} />,
          }}
        />
      </Section>
    </>
  );
}

function Scale({ formation: { app, type, quantity } }: { readonly formation: FormationResource }): VNode {
  const run = (form: FormData): Promise<unknown> =>
    request('PATCH', `/apps/${app.id}/formation/${type}`, {
      body: { quantity: Number(fieldOf(form, 'quantity')) },
    });
  return (
    <DialogButton label="Scale" title={`Scale ${type}`} action={{ name: 'Scale', run }}>
      <label>
        Number of dynos
        <input name="quantity" type="number" min={0} defaultValue={String(quantity)} required />
      </label>
    </DialogButton>
  );
}

function Restart({ app }: AppProps): VNode {
  const run = (): Promise<unknown> => request('DELETE', `/apps/${app.id}/dynos`);
  return (
    <DialogButton label="Restart" title={`Restart ${app.name}`} action={{ name: 'Restart', run }}>
      <p>This replaces every dyno in the formation.</p>
    </DialogButton>
  );
}
