import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readXmlField } from '../../agent/data/backups/s3-request.ts';
import { tokenUrl } from '../../agent/deploys/lib/registry-session.ts';
import { chunksOf, cuts, damaged, SEEDED, textOf } from './inputs.ts';

const REGISTRY = new URL('https://registry.test/v2/');

async function uploadIdOf(chunks: readonly Buffer[]): Promise<string | null> {
  const response = new IncomingMessage(new Socket());
  const id = readXmlField(response, 'UploadId');
  for (const chunk of chunks) {
    response.push(chunk);
    // The stream would join chunks that arrive together.
    await new Promise((resolve) => setImmediate(resolve));
  }
  response.push(null);
  return await id;
}

test('reads the fields of a Bearer challenge in any order', () => {
  const order = fc.shuffledSubarray([0, 1, 2], { minLength: 3 });
  const start = fc.constantFrom('Bearer ', 'bearer  ', 'Basic realm="other", Bearer ');
  const value = textOf('a', ':', ',', '&', '=', '#', '%', '/');
  fc.assert(
    fc.property(start, order, value, value, (scheme, places, service, scope) => {
      const fields = ['realm=/token', `Service="${service}"`, `scope="${scope}"`];
      const url = tokenUrl(scheme + places.map((at) => fields[at]).join(','), REGISTRY, 'blog');
      const query = new URLSearchParams({ service, scope }).toString();
      expect(url?.href).toBe(`https://registry.test/token?${query}`);
    }),
    SEEDED,
  );
});

test('a damaged Bearer challenge gives an HTTP URL or none', () => {
  fc.assert(
    fc.property(damaged('Bearer realm="https://a.test:1/t",scope=a'), (sent) => {
      const url = tokenUrl(sent.toString('latin1'), REGISTRY, 'blog');
      expect(['http:', 'https:', undefined]).toContain(url?.protocol);
    }),
    SEEDED,
  );
});

test("reads S3's upload id, however the response is split", async () => {
  await fc.assert(
    fc.asyncProperty(textOf('a', '7', '.', '-', '_', '+', '/', '='), cuts, async (id, places) => {
      const xml = `<?xml version="1.0"?>\n<Result><Key>café</Key><UploadId>${id}</UploadId></Result>`;
      expect(await uploadIdOf(chunksOf(Buffer.from(xml), places))).toBe(id);
    }),
    SEEDED,
  );
});

test('damaged XML gives the whole text of the element, or nothing', async () => {
  await fc.assert(
    fc.asyncProperty(damaged('<R><UploadId>0123456789</UploadId></R>'), async (sent) => {
      const tag = sent
        .toString()
        .split('<')
        .slice(1, -1)
        .find((each) => each.startsWith('UploadId>'));
      expect(await uploadIdOf([sent])).toBe(tag?.slice('UploadId>'.length) ?? null);
    }),
    SEEDED,
  );
});
