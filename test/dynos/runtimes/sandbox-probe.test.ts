import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { explainNoSpace } from '../../../agent/lib/files/no-space.ts';
import { makeDynoFiles } from '../../../agent/dynos/runtimes/process/dyno-files.ts';
import { openSandbox } from '../../../agent/dynos/runtimes/process/sandbox.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

vi.mock('../../../agent/dynos/runtimes/process/dyno-files.ts', { spy: true });

test.for(['ENOSPC', 'EDQUOT'])('%s stops the start instead of turning the sandbox off', async (code) => {
  await using dir = await tempDir();
  const full = Object.assign(new Error('write failed'), { code });
  vi.mocked(makeDynoFiles).mockRejectedValueOnce(full);
  await expect(openSandbox('auto', dir.path, false, pino({ enabled: false }))).rejects.toBe(full);
  expect(explainNoSpace(dir.path, full)?.hint).toContain(dir.path);
});
