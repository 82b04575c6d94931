import type { VNode } from 'preact';
import { admitsText, insideText, outsideText } from '../../src/api/routing/published-port-text.ts';
import type { PublishResult, PublishedPortResource } from '../../src/api/routing/published-port.ts';
import { AS_APP, EVERYONE } from '../../src/ledger/published-ports/published-types.ts';
import { parsePortSpec } from '../../src/ledger/published-ports/port-spec.ts';
import type { AppProps } from '../app/props.ts';
import { TypeSelect } from '../data/type-select.tsx';
import { api } from '../lib/api.ts';
import { counted } from '../lib/format.ts';
import { type Resource, useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { ProblemLink } from '../manual/problem-link.tsx';
import { Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, More, isChecked, optionalOf, textOf } from '../parts/fields.tsx';
import { Notice } from '../parts/notice.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';

const ALLOW_HINT =
  "Enter everyone, networks such as home,10.8.0.0/24, or app for the app's allowed networks. An app without any admits everyone.";

export function Ports({ app }: AppProps): VNode {
  const ports = useResource(`/kith/apps/${app.id}/published-ports`);
  return (
    <Section title="Published ports" tools={mayAdminister() && <Publish app={app} />}>
      <PortList
        ports={ports}
        empty="None. Publish a port for protocols other than HTTP, such as SSH or DNS."
      />
    </Section>
  );
}

export function AllPorts(): VNode {
  const ports = useResource('/kith/published-ports');
  return (
    <Section title="Published ports">
      <PortList ports={ports} empty="None. Publish one in an app's network settings." />
    </Section>
  );
}

function PortList({
  ports,
  empty,
}: {
  readonly ports: Resource<readonly PublishedPortResource[]>;
  readonly empty: string;
}): VNode {
  const data =
    ports.data && ports.data.map((port) => ({ ...port, id: `${port.app.id} ${outsideText(port)}` }));
  return (
    <List
      from={{ ...ports, data }}
      empty={empty}
      columns={{
        Port: (port) => <b>{outsideText(port)}</b>,
        'Goes to': (port) => `${insideText(port)} of ${port.app.name} ${port.type}`,
        Admits: admitsText,
        State: ({ state, dynos }) =>
          state === 'conflict'
            ? 'no effect: it overlaps an earlier range'
            : `${dynos.up} of ${counted(dynos.wanted, 'dyno')} up`,
        Actions: (port) =>
          mayAdminister() && (
            <>
              <ChangeAllow port={port} />
              <Remove
                name={outsideText(port)}
                effect="All hosts close this port."
                run={() =>
                  api.delete(`/kith/apps/${port.app.id}/published-ports/${port.protocol}/${port.port}`)
                }
              />
            </>
          ),
      }}
    />
  );
}

function ChangeAllow({ port }: { readonly port: PublishedPortResource }): VNode {
  const { app, type, protocol, count, inside, proxy_protocol } = port;
  const closed = port.admits?.closed_on ?? [];
  const run = (form: FormData): Promise<PublishResult> =>
    api.post(`/kith/apps/${app.id}/published-ports`, {
      type,
      protocol,
      port: port.port,
      count,
      inside,
      proxy_protocol,
      allow: textOf(form, 'allow'),
      all_hosts: isChecked(form, 'hosts'),
    });
  return (
    <DialogButton
      label="Change"
      title={`Who may connect to ${outsideText(port)}`}
      action={{ name: 'Save', run }}
    >
      <Field label="Admits" name="allow" hint={ALLOW_HINT} value={port.allow ?? EVERYONE} />
      {closed.length > 0 && <Checkbox label={`Also open it on ${closed.join(', ')}`} name="hosts" />}
    </DialogButton>
  );
}

function Publish({ app }: AppProps): VNode {
  function run(form: FormData): Promise<PublishResult> {
    const { first: port, ...spec } = parsePortSpec(textOf(form, 'port'));
    return api.post(`/kith/apps/${app.id}/published-ports`, {
      ...spec,
      port,
      type: textOf(form, 'type'),
      proxy_protocol: isChecked(form, 'proxy'),
      allow: optionalOf(form, 'allow') ?? null,
    });
  }
  const result = (port: PublishResult): VNode => (
    <>
      <p>
        {outsideText(port)} goes to {insideText(port)} of {port.type}. It admits {admitsText(port)}.
      </p>
      {port.problems.map(({ id, severity, message, hint }) => (
        <Notice tone={severity} message={message} hint={hint}>
          <ProblemLink id={id} />
        </Notice>
      ))}
    </>
  );
  return (
    <DialogButton title="Publish a port" action={{ name: 'Publish', run, result }}>
      <Field
        label="Port"
        name="port"
        hint="Such as 1883, 53/udp or 5000-5010. 2222:22 sends port 2222 to the dyno's 22."
      />
      <TypeSelect app={app} />
      <Field label="Admits" name="allow" hint={ALLOW_HINT} placeholder={AS_APP} isOptional />
      <More>
        <Checkbox label="Send each client's address with the PROXY protocol" name="proxy" />
      </More>
      <p>Published ports bypass the app's login, and also ufw on hosts with the network helper.</p>
    </DialogButton>
  );
}
