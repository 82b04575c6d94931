import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { createBeside } from './create-beside.ts';
import { DUMP_MS, findDatabase } from './databases.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';

/** Loads what a server's kept files have of one database into a new add-on. */
export async function openKept(
  context: Context,
  copyId: string,
  database: string | undefined,
  as: string | undefined,
): Promise<void> {
  const { api, screen } = context;
  const copy = await api.get(`/kith/kept-copies/${encodeURIComponent(copyId)}`);
  if (copy.engine === null)
    throw new CliError(`The kept copy "${copy.id}" is not a database`, {
      hint: `Its files are in ${copy.path} on "${copy.peer.name}"`,
    });
  const kind = ENGINES[copy.engine ?? 'postgresql'];
  const client = kind.shellCommand;
  const addon = await findDatabase(context, kind, database);
  const { id, name, app } = await createBeside(context, addon, as);
  await screen
    .progress(`Loading the kept data into ${screen.paintErr.cyan(name)}`, () =>
      api.post(
        `/kith/kept-copies/${copy.id}/actions/load`,
        { addon: addon.id, into: id },
        { timeoutMs: DUMP_MS },
      ),
    )
    .catch((error: unknown) => {
      screen.warn(`${name} may be incomplete. Remove it with \`kith addons:destroy ${name} -a ${app.name}\``);
      throw error;
    });
  if (screen.isJson) return screen.json({ ...copy, into: { id, name } });
  screen.line(`${addon.name} is unchanged. To query the kept data: kith ${client} ${name} -a ${app.name}`);
}
