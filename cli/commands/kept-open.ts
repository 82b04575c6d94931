import { defineCommand } from '../lib/line/command.ts';
import { openKept } from '../lib/data/databases/open-kept.ts';

export default defineCommand({
  ofApp: true,
  args: {
    id: { is: 'required', summary: 'id from `kith kept`' },
    addon: { is: 'optional', summary: 'add-on name or attachment name' },
  },
  flags: { as: { value: 'NAME', summary: "prefix for the new add-on's config var" } },
  details:
    "Loads what the copy has of the app's PostgreSQL or Redis database into a new add-on. The copy and the database stay as they are.",
  examples: ['kith kept:open 3f9a1c07be -a blog'],
  run: (context) => openKept(context, context.args.id, context.args.addon, context.flags.as),
});
