import type { AttachmentResource } from '../../api/addons/addon.ts';
import type { FormationResource } from '../../api/dynos/formation.ts';
import type { AppResource } from '../../api/app.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import { LOCKED_LOGIN } from '../../ledger/traffic/locked-login.ts';
import { MARKER_VAR } from '../../lib/settings/compose-marker.ts';
import { CONTAINER_STACK } from '../../stacks.ts';
import type { AddonWish } from '../builds/app-json.ts';
import { appPath, kithPath, unless } from './api-calls.ts';
import type { KithFields } from './kith-fields.ts';
import { mainAttachment, readKith, withoutEmpty } from './read-kith.ts';
import type { AppSetup, SetupReader } from './setup-types.ts';

export type Description = {
  /** Commands in it may hold secrets. Pass it through `withoutSecrets` before it goes into a file. */
  readonly setup: Required<AppSetup>;
  /** All config vars, with those of add-ons. */
  readonly config: Readonly<Record<string, string>>;
  /** One sentence for each thing that the set-up cannot hold. */
  readonly notes: readonly string[];
};

/** Reads an app's whole set-up. It needs the right to read config vars. */
export async function describeApp(api: SetupReader, name: string): Promise<Description> {
  const app = await api.get(appPath(name));
  const path = appPath(app.id);
  const [read, config, formation, buildpacks, addons, attachments, { inherited = [] }] = await Promise.all([
    readKith(api, app.id),
    api.get(`${path}/config-vars`),
    api.get(`${path}/formation`),
    api.get(`${path}/buildpack-installations`),
    api.get(`${path}/addons`),
    api.get(`${path}/addon-attachments`),
    api.get(`${kithPath(app.id)}/routing`),
  ]);
  const own = addons.flatMap(({ id, plan, app: owner }): readonly AddonWish[] => {
    const main = mainAttachment(attachments.filter(({ addon }) => addon.id === id));
    return main === undefined || owner.id !== app.id ? [] : [{ plan: plan.name, as: main.name, options: {} }];
  });
  const others = attachments.filter((each) => !own.some(({ as }) => as === each.name));
  const provided = new Set(attachments.flatMap((each) => (others.includes(each) ? [] : each.config_vars)));
  const env = Object.entries(config)
    .filter(([key]) => !provided.has(key) && !key.startsWith(MARKER_VAR))
    .map(([key, value]) => ({ key, value: null, required: value !== '' }));
  const routing = {
    ...(inherited.includes('login') && { [LOCKED_LOGIN.key]: null }),
    ...(inherited.includes('allow') && { allow: 'home,dynos' }),
    ...read.routing,
  };
  const urls = buildpacks.map(({ buildpack }) => buildpack.name);
  return {
    setup: {
      env: env.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
      addons: own,
      buildpacks: urls.map(bareBuildpack),
      stack: read.image === undefined ? stackOf(app) : null,
      formation: formationOf(formation),
      kith: withoutEmpty({ ...read, ...deniedRoot(read), routing }),
    },
    config,
    notes: [
      ...others.map(attachmentNote),
      ...urls.flatMap((url) =>
        url === bareBuildpack(url) ? [] : `The buildpack ${bareBuildpack(url)} lacks the secret in its URL`,
      ),
      ...inherited.map(
        (rule) =>
          `This review app has its ${rule} from its pipeline${rule === 'deny' ? '' : ', so the file has a stricter one'}`,
      ),
      ...(await otherNotes(api, app)),
    ],
  };
}

/** A stopped app has the scale that it starts with. */
export function formationOf(formation: readonly FormationResource[]): Required<AppSetup>['formation'] {
  const isStopped = formation.every(({ quantity }) => quantity === 0);
  return Object.fromEntries(
    formation
      .filter(({ type, command }) => type !== RELEASE_TYPE && command !== '')
      .map(({ type, quantity, stopped_quantity: before = 0, size, singleton }) => [
        type,
        { quantity: isStopped ? before : quantity, size, ...(singleton === true && { singleton }) },
      ]),
  );
}

/** A named stack would make a Dockerfile's app use buildpacks. */
export function stackOf({ stack, build_stack: next }: AppResource): string {
  return stack.name === CONTAINER_STACK ? stack.name : next.name;
}

/** Without the registry's prefix, and without the places for secrets, which the API shows masked. */
export function bareBuildpack(url: string): string {
  return url
    .replace(/^urn:buildpack:/, '')
    .replace(/^(https?:\/\/)[^/?#]*@/, '$1')
    .replace(/\?[^#]*/, '');
}

/** An admin's first deploy of an image grants root unless it is told not to. */
function deniedRoot({ image, containers }: KithFields): KithFields {
  const types = Object.keys(image?.types ?? {}).map((type) => [type, { root: false, ...containers?.[type] }]);
  return { containers: { ...containers, ...Object.fromEntries(types) } };
}

function attachmentNote({ name, addon, app }: AttachmentResource): string {
  const what = addon.app.id === app.id ? 'a second name of an add-on' : `an add-on of "${addon.app.name}"`;
  return `${name} is ${what}, so the file has only the names of its config vars. See \`kith help addons:attach\``;
}

async function otherNotes(api: SetupReader, app: AppResource): Promise<readonly string[]> {
  const path = appPath(app.id);
  const [repository, coupling, collaborators, certificates, { canary }] = await Promise.all([
    unless([404], api.get(`${kithPath(app.id)}/repository`)),
    unless([403, 404], api.get(`${path}/pipeline-couplings`)),
    unless([403], api.get(`${path}/collaborators`)),
    unless([403], api.get(`${path}/sni-endpoints`)),
    api.get(`${kithPath(app.id)}/traffic`),
  ]);
  const lacking = [
    repository !== null && 'the connected repository (see `kith help repo:connect`)',
    coupling !== null && 'the pipeline (see `kith help pipelines:add`)',
    // The first is the owner.
    (collaborators?.length ?? 0) > 1 && 'collaborators (see `kith help access:add`)',
    !app.acm && (certificates?.length ?? 0) > 0 && 'uploaded certificates (see `kith help certs:add`)',
    canary !== null && 'the canary',
    app.maintenance && 'maintenance mode',
  ].filter((each) => each !== false);
  return lacking.length === 0 ? [] : [`The file cannot hold ${lacking.join(', ')}`];
}
