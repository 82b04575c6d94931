import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run({ api, screen }) {
    const channels = await api.get('/kith/notifications');
    if (screen.isJson) return screen.json(channels);
    if (channels.length === 0)
      return screen.line('No notification channels. Add one with `kith notify:add URL`.');
    screen.table(
      ['Name', 'Kind', 'Destination', 'Last message'],
      channels.map(({ name, kind, destination, last_message: last }) => [
        name,
        kind,
        destination,
        last === null ? '-' : `${last.at} ${last.title}`,
      ]),
    );
    for (const { name, last_message: last } of channels) {
      if (last?.error != null) screen.warn(`The last message to ${name} failed: ${last.error}`);
    }
  },
});
