/* On a computer with several clusters, sends a command to the cluster of its app's git remote, and says where it goes. */
import { type Endpoint, endpointLabel, resolveEndpoint } from '../api/endpoint.ts';
import {
  type Entrance,
  entranceAt,
  isSameCluster,
  localAgent,
  savedEntrances,
} from '../api/known-clusters.ts';
import { type KithRemote, kithRemotes, remoteApp } from '../deploys/push/git.ts';
import { UsageError } from './cli-error.ts';
import type { Command, CommandContext } from './command.ts';
import { type Context, REMOTE_DEFAULT } from './context.ts';
import { flagsOf } from './parse-args.ts';
import { APP_FLAGS } from './specs.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

/** Their `--app` names an app or a remote that is yet to come. */
const CREATING = new Set(['apps:create', 'apps:setup', 'git:clone', 'git:remote', 'providers:run']);

/** The git remote that names the app. Kith does not follow it if it cannot tell where it leads. */
type Lead = { readonly remote: KithRemote; readonly isFollowed: boolean };

export async function chooseCluster(context: CommandContext, name: string, command: Command): Promise<void> {
  const { flags, args, world, screen } = context;
  const specs = flagsOf(name, command);
  const given = flags['app'] ?? args['app'] ?? (name.startsWith('apps:') ? args['name'] : undefined);
  if (specs['remote'] === APP_FLAGS.remote && flags['remote'] !== undefined)
    await mustAgree(context, command);
  if (flags['host'] !== undefined) return keepHintsAt(context, context.namedHost);
  if (flags['data'] !== undefined) return keepHintsAt(context, addressOf(context.endpoint));
  const infers =
    (specs['remote'] === APP_FLAGS.remote || (name === 'git:remote' && given === undefined)) && !flags['all'];
  const app = given ?? (infers ? world.env['KITH_APP'] : undefined);
  let lead: Lead | undefined;
  if (infers && (flags['remote'] !== undefined || !app)) lead = await followRemote(context);
  else if (app && specs['app'] !== undefined && !CREATING.has(name)) lead = await followApp(context, app);
  if (lead?.isFollowed === true && !isUsual(context, lead.remote))
    keepHintsAt(context, addressOf(context.endpoint));
  // A script that reads JSON may read stderr with it.
  if (screen.isJson && world.stderr.isTTY !== true) return;
  screen.cluster = () => describe(context, lead);
  // The question comes before any change.
  if (specs['confirm'] !== undefined) screen.sayCluster();
}

/** @throws UsageError if the line names an app, and `--remote` names another */
async function mustAgree({ flags, args, world, remote }: CommandContext, command: Command): Promise<void> {
  const [arg = ''] = Object.entries(command.args ?? {}).find(([, { sameAs }]) => sameAs === 'app') ?? [];
  const app = flags['app'] ?? args[arg];
  if (!app || app === (await remoteApp(world, remote))) return;
  throw new UsageError(
    `The git remote "${remote}" does not point to the app "${app}"`,
    'Name either the app or the remote. To choose a cluster, use --host',
  );
}

/** Follows the remote that supplies the app's name. */
async function followRemote(context: Context): Promise<Lead | undefined> {
  if (isChosen(context)) return undefined;
  const remote = (await kithRemotes(context.world)).find(({ name }) => name === context.remote);
  if (remote === undefined) return undefined;
  context.remoteApp = remote.app;
  return await follow(context, remote);
}

/** In a clone, the app's name means the remote's app. */
export async function followApp(context: Context, app: string): Promise<Lead | undefined> {
  if (isChosen(context) || loginsOf(context).length === 0) return undefined;
  const named = (await kithRemotes(context.world)).filter(
    (each) => each.app === app && each.name !== 'heroku',
  );
  const remote = named.length === 1 ? named[0] : named.find(({ name }) => name === context.remote);
  if (remote === undefined) return undefined;
  if (!hasSeveralClusters(context)) return { remote, isFollowed: false };
  const { UnknownClusterError } = await import('../api/remote-cluster.ts');
  return await follow(context, remote).catch((error: unknown) => {
    // The name is enough to find the app in the usual cluster.
    if (error instanceof UnknownClusterError) return { remote, isFollowed: false };
    throw error;
  });
}

async function follow(context: Context, remote: KithRemote): Promise<Lead> {
  const { endpointOfRemote } = await import('../api/remote-cluster.ts');
  const endpoint = await endpointOfRemote(remote, context.world);
  if (endpoint !== null) context.switchTo(endpoint);
  return { remote, isFollowed: endpoint !== null };
}

/** A hint runs without this command's flags, and perhaps in another folder. */
function keepHintsAt(context: Context, host: string | undefined): void {
  if (host !== undefined && hasSeveralClusters(context)) context.screen.hostWord = shellQuote(host);
}

/** Whether a command without flags reaches this cluster from any folder. Then a hint keeps its failover. */
function isUsual(context: Context, remote: KithRemote): boolean {
  if (!hasSeveralClusters(context)) return true;
  const { endpoint, world } = context;
  const usual = resolveEndpoint({ host: undefined, data: undefined }, world.env);
  return remote.name === REMOTE_DEFAULT && addressOf(endpoint) === addressOf(usual);
}

function addressOf(endpoint: Endpoint): string {
  return endpoint.kind === 'unix' ? `unix:${endpoint.path}` : endpoint.base;
}

function isChosen({ world: { env }, namedHost, namedData }: Context): boolean {
  return namedHost !== undefined || Boolean(namedData ?? env['KITH_DATA']);
}

function loginsOf({ world: { env } }: Context): readonly Entrance[] {
  try {
    return savedEntrances(env);
  } catch {
    // A command that needs the saved logins reports their damage itself.
    return [];
  }
}

function hasSeveralClusters(context: Context): boolean {
  const [last, ...others] = loginsOf(context);
  if (last === undefined) return false;
  return localAgent(context.world.env) !== null || others.some((each) => !isSameCluster(last, each));
}

/** Null if there is no doubt about the cluster. */
function describe(context: Context, lead: Lead | undefined): string | null {
  const isInDoubt = lead?.isFollowed === false && isStrange(context, lead.remote);
  if (!isInDoubt && !hasSeveralClusters(context)) return null;
  const using = `Using the cluster of ${placeName(context.endpoint)}`;
  if (lead?.isFollowed === true) return `${using}, from the git remote "${lead.remote.name}"`;
  if (!isInDoubt) return using;
  const { host } = new URL(lead.remote.origin);
  const named = using.includes(host) ? 'an earlier cluster there' : host;
  return `${using}, although the git remote "${lead.remote.name}" names ${named}`;
}

/** Whether no login is known to be for the remote's cluster. Heroku's remotes have no port. */
function isStrange(context: Context, { origin, noted }: KithRemote): boolean {
  if (context.endpoint.kind === 'unix' || new URL(origin).port === '') return false;
  const logins = loginsOf(context);
  if (noted?.origin === origin) return logins.every(({ id }) => id !== noted.id);
  return entranceAt(origin, logins) === undefined;
}

function placeName(endpoint: Endpoint): string {
  if (endpoint.kind === 'unix') return 'this host';
  const label = endpointLabel(endpoint);
  const apis = Object.entries(endpoint.cluster?.apis ?? {});
  const [peer] = apis.find(([, each]) => each.includes(label.replace(/^https:\/\//, ''))) ?? apis[0] ?? [];
  return peer === undefined ? label : `${peer} (${label})`;
}
