import { restoreTrashed } from '../lib/data/addon-trash.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name from `kith addons:trash`' } },
  flags: {
    ...APP_FLAGS,
    as: { value: 'NAME', summary: "prefix for the add-on's config vars" },
    confirm: confirmFlag('APP', 'app name, to confirm overwriting its config vars'),
  },
  details:
    'Recreates the destroyed add-on with all its data. The add-on belongs to its original app unless you choose another with --app.',
  examples: [
    'kith addons:restore kith-postgresql-flat-12345',
    'kith addons:restore kith-redis-round-5 -a shop',
  ],
  async run(context) {
    const { args, flags } = context;
    // The current folder alone must not give the data to another app.
    const app = flags.remote === undefined ? flags.app : await context.app();
    await restoreTrashed(context, args.addon, { ...flags, app });
  },
});
