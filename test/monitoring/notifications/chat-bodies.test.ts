import { expect, test } from 'vitest';
import { bodyFor, type Letter } from '../../../agent/monitoring/notifications/deliver.ts';
import { parseChannelUrl, type HttpTarget } from '../../../src/lib/names/channel-url.ts';

const body = (url: string, text: string): object =>
  bodyFor(parseChannelUrl(url) as HttpTarget, { title: 'Down', text } as Letter);

test('Discord gets at most 2,000 characters, without mentions', () => {
  expect(body('https://discord.com/api/webhooks/1/a-b', 'x'.repeat(3_000))).toEqual({
    content: 'Down\n'.padEnd(2_000, 'x'),
    allowed_mentions: { parse: [] },
  });
});

test('only Slack gets escaped text', () => {
  expect(body('https://hooks.slack.com/services/a', '<!here>&')).toEqual({
    text: 'Down\n&lt;!here&gt;&amp;',
  });
  expect(body('https://example.com/', '<a>')).toMatchObject({ text: 'Down\n<a>' });
});
