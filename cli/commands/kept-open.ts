import { createBeside } from '../lib/databases/create-beside.ts';
import { DUMP_MS, findDatabase, POSTGRESQL, REDIS } from '../lib/databases/databases.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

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
  async run(context) {
    const { api, screen, args, flags } = context;
    const copy = await api.get(`/kith/kept-copies/${encodeURIComponent(args.id)}`);
    if (copy.engine === null)
      throw new CliError(`The kept copy "${copy.id}" is not a database`, {
        hint: `Its files are in ${copy.path} on "${copy.peer.name}"`,
      });
    const [kind, client] = copy.engine === 'redis' ? [REDIS, 'redis:cli'] : [POSTGRESQL, 'pg:psql'];
    const addon = await findDatabase(api, kind, args.addon, () => context.app());
    const { id, name, app } = await createBeside(context, addon, flags.as);
    await screen
      .progress(`Loading the kept data into ${screen.paintErr.cyan(name)}`, () =>
        api.post(
          `/kith/kept-copies/${copy.id}/actions/load`,
          { addon: addon.id, into: id },
          { timeoutMs: DUMP_MS },
        ),
      )
      .catch((error: unknown) => {
        screen.warn(
          `${name} may be incomplete. Remove it with \`kith addons:destroy ${name} -a ${app.name}\``,
        );
        throw error;
      });
    if (screen.isJson) return screen.json({ ...copy, into: { id, name } });
    screen.line(`${addon.name} is unchanged. To query the kept data: kith ${client} ${name} -a ${app.name}`);
  },
});
