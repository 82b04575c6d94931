import type { ComponentChildren, VNode } from 'preact';
import type { ChannelResource, ChannelTestResource } from '../../src/api/monitoring/channel.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Badge, Prose, RelativeTime, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { optionalOf } from '../parts/fields.tsx';
import { Notice } from '../parts/notice.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';
import { ChannelFields, channelUrlOf } from './channel-fields.tsx';

export function Channels(): VNode {
  const channels = useResource('/kith/notifications');
  return (
    <Section title="Channels" tools={<AddChannel />}>
      <List
        from={channels}
        empty="Add a channel to hear when a host, an app or a backup fails"
        isCompact
        columns={{
          Destination: ({ destination }) => destination,
          Kind: ({ name, kind }) => <span title={`The CLI calls it ${name}`}>{kind}</span>,
          'Last message': lastMessage,
          Actions: (channel) => <Actions channel={channel} />,
        }}
      />
    </Section>
  );
}

export function AddChannel({ isHeartbeat = false }: { readonly isHeartbeat?: boolean }): VNode {
  return (
    <DialogButton
      label="Add"
      title={isHeartbeat ? 'Add a heartbeat' : 'Add a channel'}
      action={{ name: 'Add and test', run: add, result: showTest }}
    >
      <ChannelFields first={isHeartbeat ? 'heartbeat' : 'ntfy'} />
    </DialogButton>
  );
}

async function add(form: FormData): Promise<ChannelTestResource> {
  const network = optionalOf(form, 'network');
  const channel = await api.post('/kith/notifications', { url: channelUrlOf(form), allow_network: network });
  // The agent allows a network only after its own test.
  return network === undefined ? sendTest(channel) : { ...channel, error: null };
}

function Actions({ channel }: { readonly channel: ChannelResource }): VNode {
  const { id, name, destination } = channel;
  return (
    <div class="row end">
      <DialogButton
        label="Test"
        title={`Test the channel ${name}`}
        action={{ name: 'Send', run: () => sendTest(channel), result: showTest }}
      >
        <p>Sends a test message to {destination}.</p>
      </DialogButton>
      <Remove
        name={`the channel ${name}`}
        effect={`Kith sends no more messages to ${destination}.`}
        run={() => api.delete(`/kith/notifications/${id}`)}
      />
    </div>
  );
}

function sendTest({ id }: ChannelResource): Promise<ChannelTestResource> {
  return api.post(`/kith/notifications/${id}/test`);
}

function showTest({ destination, error }: ChannelTestResource): VNode {
  if (error === null) return <Notice tone="good" message={`Sent a test message to ${destination}`} />;
  return <Notice tone="error" message="The channel is saved, but the test message failed" hint={error} />;
}

function lastMessage({ last_message: last }: ChannelResource): ComponentChildren {
  if (last === null) return 'none yet';
  return (
    <>
      <Prose text={last.title} />, <RelativeTime at={last.at} />
      {last.error !== null && (
        <p>
          <Badge state="failed" /> <Prose text={last.error} />
        </p>
      )}
    </>
  );
}
