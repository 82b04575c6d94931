import { expect, test, vi } from 'vitest';
import { startChild } from '../../agent/api/installs/child.ts';
import { Install } from '../../agent/api/installs/install.ts';

vi.mock('../../agent/api/installs/child.ts', () => ({ startChild: vi.fn() }));

test.each([
  [{}, ['v2 is broken', 'The disk is full']],
  [{ errors: 'shop is broken' }, ['The disk is full']],
])('an install with %o tells of errors once', async (result, warnings) => {
  vi.mocked(startChild).mockImplementation((_order, { onEvent }) => {
    onEvent?.({ tag: 'warning', text: 'v2 is broken', topic: 'errors' });
    onEvent?.({ tag: 'warning', text: 'The disk is full' });
    return { result: Promise.resolve(result) } as never;
  });
  const install = new Install('bob@example.com', 'shop');
  install.end(await install.run({} as never, '', new AbortController().signal));
  expect(install.resource.warnings).toEqual(warnings);
});
