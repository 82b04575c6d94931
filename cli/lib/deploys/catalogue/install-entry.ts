import { isIP } from 'node:net';
import { APP_NAME_PATTERN } from '../../../../src/ids.ts';
import { applyChanges, applyEarlyChanges } from '../compose/apply/apply.ts';
import { printStatus, projectStatus, type ServiceStatus } from '../compose/report.ts';
import { UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { protectApps } from './backups.ts';
import { AT_HOME, type CatalogueEntry } from './entries.ts';
import { allowedNetworks } from './first-changes.ts';
import { compareEntry, isRented, requireHttpsIfNew, type EntryChoices } from './installation.ts';
import { keepRun } from '../compose/kept/keep-run.ts';

export type EntryOptions = EntryChoices & {
  readonly project: string;
  readonly backsUp: boolean;
  readonly liveCopies: 'required' | 'if-possible' | 'none';
};

/** Starts a program of the catalogue and protects its data. A repeat does what is left. */
export async function installEntry(
  context: Context,
  entry: CatalogueEntry,
  options: EntryOptions,
): Promise<readonly ServiceStatus[]> {
  const { screen } = context;
  const { project, backsUp, liveCopies } = options;
  if (!APP_NAME_PATTERN.test(project))
    throw new UsageError(
      `Invalid name "${project}"`,
      'Use 3 to 30 lower-case letters, digits and dashes, and start with a letter',
    );
  const asked = { ...options, keepsImages: true };
  // The app's URL is known only once the app exists.
  const first = await compareEntry(context, entry, asked);
  await applyEarlyChanges(context, first.changes);
  const isSecured = entry.https && !options.url && (await requireHttpsIfNew(context.api, project));
  const compared = await compareEntry(context, entry, { ...asked, first, isRepeated: true });
  const { changes, app } = compared;
  await keepRun(context, compared, () => applyChanges(context, changes));
  const apps = changes.map(({ service }) => service.app);
  await protectApps(context, apps, { backsUp, liveCopies, caches: entry.caches });
  const statuses = await projectStatus(context.api, project);
  if (screen.isJson) return statuses;
  printStatus(screen, statuses);
  screen.lines(['', ...entry.notes]);
  if (isSecured)
    screen.line(
      'It redirects HTTP to HTTPS. If a device warns, install the local root on it. See: kith certs:cluster',
    );
  if ((await allowedNetworks(context, app)) === AT_HOME)
    screen.lines(await openingSteps(context, app, options.url));
  if (entry.password !== null)
    screen.line(`To see the password: kith config:get ${entry.password} -a ${app}`);
  return statuses;
}

/** On a rented server, the owner is not at home either, and needs a way in before everyone else. */
async function openingSteps({ api, world }: Context, app: string, url = ''): Promise<readonly string[]> {
  const unset = `kith routing:unset allow -a ${app}`;
  if (!(await isRented(api))) return [`It answers only at home. To open its public domains: ${unset}`];
  const [client = ''] = (world.env['SSH_CONNECTION'] ?? '').split(' ');
  const address = isIP(client) === 0 ? 'YOUR_ADDRESS' : client;
  const lacksCertificate = /^https:/i.test(url) && !(await api.get(`/apps/${app}`)).acm;
  return [
    ...(lacksCertificate
      ? [
          "For a certificate, accept Let's Encrypt's terms once: kith certs:issuer:set EMAIL --agree",
          `Then order it: kith certs:auto:enable --wait -a ${app}`,
        ]
      : []),
    `It admits nobody from the internet yet. To admit yourself: kith routing:set allow=${AT_HOME},${address} -a ${app}`,
    `Once you have your account there, admit everyone: ${unset}`,
  ];
}
