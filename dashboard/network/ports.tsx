import type { VNode } from 'preact';
import { insideText, outsideText } from '../../src/api/routing/published-port-text.ts';
import type { PublishResult, PublishedPortResource } from '../../src/api/routing/published-port.ts';
import { parsePortSpec } from '../../src/network/routing/published/port-spec.ts';
import type { AppProps } from '../app/props.ts';
import { TypeSelect } from '../data/type-select.tsx';
import { api } from '../lib/api.ts';
import { counted } from '../lib/format.ts';
import { type Resource, useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { ProblemLink } from '../manual/problem-link.tsx';
import { Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Checkbox, Field, More, isChecked, textOf } from '../parts/fields.tsx';
import { Notice } from '../parts/notice.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';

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
        State: ({ state, dynos }) =>
          state === 'conflict'
            ? 'no effect: it overlaps an earlier range'
            : `${dynos.up} of ${counted(dynos.wanted, 'dyno')} up`,
        Actions: (port) =>
          mayAdminister() && (
            <Remove
              name={outsideText(port)}
              effect="All hosts close this port."
              run={() =>
                api.delete(`/kith/apps/${port.app.id}/published-ports/${port.protocol}/${port.port}`)
              }
            />
          ),
      }}
    />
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
    });
  }
  const result = (port: PublishResult): VNode => (
    <>
      <p>
        {outsideText(port)} goes to {insideText(port)} of {port.type}.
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
      <More>
        <Checkbox label="Send each client's address with the PROXY protocol" name="proxy" />
      </More>
      <p>
        Anyone who reaches a host can connect. Published ports bypass the app's routing rules, and also ufw on
        hosts with the network helper.
      </p>
    </DialogButton>
  );
}
