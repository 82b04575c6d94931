import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { Launch } from '../../../agent/dynos/runtimes/keeper/protocol.ts';
import { closeChildEnds, openStdio } from '../../../agent/dynos/runtimes/keeper/stdio.ts';

test('opens and resizes a terminal', () => {
  const launch = { stdio: { tag: 'tty', columns: 80, rows: 24 }, ownUid: null } as Launch;
  const terminal = openStdio(launch, () => undefined);
  const size = () =>
    execFileSync('stty', ['size'], { stdio: [terminal.childIn, 'pipe', 'pipe'], encoding: 'utf8' });
  expect(size()).toBe('24 80\n');
  terminal.resize?.(100, 30);
  expect(size()).toBe('30 100\n');
  terminal.output.destroy();
  closeChildEnds(terminal);
});
