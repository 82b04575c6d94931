import type { StacksResource } from '../../src/api/hosts/kith-stack.ts';
import { findStack } from '../../src/stacks.ts';
import { poll } from '../lib/api/poll.ts';
import { SILENCE_MS, WAIT_HOURS } from '../lib/deploys/host-runtimes.ts';
import {
  describeAppsBehind,
  describeUpdate,
  titleOf,
  type ShownStack,
} from '../lib/deploys/stack-updates.ts';
import { ApiError, CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { stack: { is: 'optional', summary: 'stack to update (default: all)' } },
  details:
    'One host of each architecture asks apt for newer packages, and makes a new image if there are any. Major versions stay. The command waits for the image, and exits with 1 if an update fails. With the setting patch-stacks, Kith does this each week.',
  examples: ['kith stack:update', 'kith stack:update debian-13'],
  async run({ api, screen, args }) {
    await api.post('/kith/stacks/update', { stack: args.stack });
    const asked = ({ stacks }: StacksResource): readonly ShownStack[] =>
      stacks.filter(({ name }) => name === (findStack(args.stack ?? null)?.image ?? name));
    let answeredAt = performance.now();
    let shown = '';
    const look = async (): Promise<StacksResource | null> => {
      const found = await api.get('/kith/stacks').catch((error: unknown) => {
        if ((error instanceof ApiError && error.status < 500) || performance.now() - answeredAt > SILENCE_MS)
          throw error;
        return null;
      });
      if (found === null) return null;
      answeredAt = performance.now();
      const [step] = asked(found)
        .filter(({ update }) => update?.state === 'pending')
        .flatMap(describeUpdate);
      if (step === undefined) return found;
      if (step !== shown) screen.note(step);
      shown = step;
      return null;
    };
    const found = await poll(look, {
      everyMs: 1_000,
      withinMs: WAIT_HOURS * 3_600_000,
      lateMessage: `The update has not ended after ${WAIT_HOURS} hours`,
      hint: 'See `kith stack`',
    });
    if (screen.isJson) screen.json(found);
    const failures: string[] = [];
    for (const stack of asked(found)) {
      if (stack.update == null) failures.push(`Another image replaced ${titleOf(stack)} during its update`);
      else if (stack.update.state === 'failed') failures.push(...describeUpdate(stack));
      else if (!screen.isJson) for (const line of describeUpdate(stack)) screen.line(line);
    }
    if (!screen.isJson) for (const line of describeAppsBehind(found)) screen.line(line);
    if (failures.length > 0)
      throw new CliError(failures.join('\n'), {
        hint: 'Try again with `kith stack:update`. Without internet access, see `kith help stack:import`',
      });
  },
});
