import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { rollBack } from '../lib/deploys/updates/roll-back.ts';

export default defineCommand({
  ofApp: true,
  args: {
    release: {
      is: 'optional',
      summary: 'version, such as v5, or a restore point (default: the previous eligible release)',
    },
  },
  flags: {
    'with-data': { kind: 'boolean', summary: 'also bring back the data, from a restore point' },
    'code-only': { kind: 'boolean', summary: 'leave the data as it is, without asking' },
    'no-backup': { kind: 'boolean', summary: 'do not save the data that is replaced' },
    confirm: confirmFlag('APP', 'name of the app or its project, to confirm replacing the data'),
  },
  details:
    'Creates a new release with the code and config vars of an earlier one. The default skips releases that never served. If the newest release is held back, or its release command failed, the default is the one that still serves. If a restore point has the data of that time, Kith offers it too. The data comes back for the whole project, and the replaced data is kept as another restore point.',
  examples: ['kith rollback', 'kith rollback v5', 'kith rollback --with-data'],
  async run(context) {
    const { args, flags } = context;
    if (flags['with-data'] && flags['code-only'])
      throw new UsageError('Use either --with-data or --code-only');
    await rollBack(context, {
      to: args.release,
      data: flags['with-data'] ? 'restore' : flags['code-only'] ? 'leave' : 'offer',
      backsUp: !flags['no-backup'],
      confirmed: flags.confirm,
    });
  },
});
