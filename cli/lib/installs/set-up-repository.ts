import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import { appPath, kithPath } from '../../../src/deploys/setups/api-calls.ts';
import { planSetup } from '../../../src/deploys/setups/plan-setup.ts';
import type { AppSetup } from '../../../src/deploys/setups/setup-types.ts';
import { LOCKED_LOGIN } from '../../../src/ledger/traffic/locked-login.ts';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';
import { orAbsent } from '../api/or-absent.ts';
import { changeLayout } from '../deploys/push/layout.ts';
import { askConsent, runChanges } from '../deploys/setups/run-plan.ts';
import { hasKithKey, parseSetup } from '../deploys/setups/setup-file.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { askForDeployKey, deployRepository } from './deploy-repository.ts';

type GitSource = Extract<InstallSource, { type: 'git' }>;

const FETCH_MS = 15 * 60_000;

/** Deploys a repository. If its app.json has the key `kith`, a new app gets that set-up around its first deploy. */
export async function setUpRepository(context: Context, source: GitSource): Promise<void> {
  const { api, screen } = context;
  const app = await context.app();
  if (source.folder !== undefined) await changeLayout(context, [`folder=${source.folder}`]);
  if ((await api.get(`${appPath(app)}/formation`)).length > 0)
    return deployRepository(context, source, false);
  const isSsh = parseRepositoryUrl(source.url).via === 'ssh';
  const wanted = await readWanted(context, source, isSsh);
  const plan = await planSetup(api, { name: app }, wanted ?? { kith: {} });
  if (plan.missing.length > 0)
    throw new CliError(`Missing config vars required by app.json: ${plan.missing.join(', ')}`, {
      hint: 'Add them to the config vars, and try again',
    });
  const allow = await askConsent(context, app, plan.changes, []);
  await runChanges(
    context,
    app,
    plan.changes.filter(({ stage }) => stage !== 'after'),
    allow,
  );
  const rules = wanted?.kith.routing ?? {};
  if (isSsh && rules['forward-auth'] !== null && !(LOCKED_LOGIN.key in rules))
    await api.patch(`${kithPath(app)}/routing`, { rules: { [LOCKED_LOGIN.key]: null } });
  if (wanted?.kith.image === undefined) await deployRepository(context, source, isSsh);
  else await orAbsent(api.delete(`${kithPath(app)}/repository`));
  if (wanted === null) return;
  const rest = await planSetup(api, { name: app }, wanted);
  await runChanges(
    context,
    app,
    rest.changes.filter(({ stage }) => stage === 'after'),
    allow,
  );
  for (const warning of rest.warnings) screen.warn(warning);
}

/** Only a connection has a deploy key, and it may deploy at any moment. So the app is locked until it has its rules. */
async function readWanted(context: Context, source: GitSource, isSsh: boolean): Promise<AppSetup | null> {
  const { api, screen } = context;
  const path = kithPath(await context.app());
  const body = { url: source.url, branch: source.branch ?? null, token: source.token ?? null };
  if (isSsh) {
    await api.patch(`${path}/routing`, { rules: { [LOCKED_LOGIN.key]: LOCKED_LOGIN.hash } });
    await askForDeployKey(context, (await api.put(`${path}/repository`, body)).deploy_key);
  }
  const { text } = await screen.progress('Reading app.json', () =>
    api.post(`${path}/repository/app-json`, body, { timeoutMs: FETCH_MS }),
  );
  return hasKithKey(text) ? parseSetup(text) : null;
}
