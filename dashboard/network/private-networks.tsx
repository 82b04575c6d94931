import type { VNode } from 'preact';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, textOf } from '../parts/fields.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';

export function PrivateNetworks(): VNode {
  const networks = useResource('/kith/networks', { everyMs: 30_000 });
  return (
    <Section title="Allowed private networks" tools={<Allow />}>
      <List
        isCompact
        from={{ ...networks, data: networks.data && networks.data.map(({ network }) => ({ id: network })) }}
        empty="Kith connects only to public addresses. To use a registry, repository or bucket at home, allow its address."
        columns={{
          Network: ({ id }) => <b>{id}</b>,
          Actions: ({ id }) => (
            <Remove
              name={id}
              effect="Kith stops connecting to registries, repositories, buckets and log drains there."
              run={() => api.put('/kith/networks', { network: id, allowed: false })}
            />
          ),
        }}
      />
    </Section>
  );
}

function Allow(): VNode {
  const run = (form: FormData): Promise<unknown> =>
    api.put('/kith/networks', { network: textOf(form, 'network'), allowed: true });
  return (
    <DialogButton title="Allow a private network" action={{ name: 'Allow', run }}>
      <Field
        label="Address or network"
        name="network"
        placeholder="192.168.1.20"
        hint="One address, or a range such as `192.168.1.0/24`."
      />
      <p>Everyone who can give Kith a URL can then make it connect there, so allow only what you need.</p>
    </DialogButton>
  );
}
