import { messageOf } from '../errors.ts';
import type { AppId, AppName, OpId } from '../ids.ts';
import { assignAddonNames } from './addons/addon-names.ts';
import { AppEdit } from './apps/app-edit.ts';
import { newApp, toApp, type AppState, type BodyAboutApp } from './apps/app-state.ts';
import type { App } from './apps/app-types.ts';
import type { AppFold, ClusterFold } from './area.ts';
import { OP_FOLDS } from './areas.ts';
import { withEvents } from './events/fold-timeline.ts';
import type { FoldOp } from './fold-op.ts';
import type { ClusterState, FoldState } from './fold-state.ts';
import { assignNames, type Claim } from './names.ts';
import type { OpBody } from './op.ts';
import { assignPortNumbers } from './internal-ports/port-numbers.ts';
import { markOf } from './request-stamp.ts';
import { SnapshotDamage } from './snapshots/records.ts';
import { ChunkedMap } from '../lib/collections/chunked-map.ts';
import { nextDomainHolders } from './domains/domain-holders.ts';
import { keptOf, wholeOf } from './apps/trash/ended-apps.ts';

/** The key that detects a retried request: the kind of write, its app, and the request id. */
export function requestKey(request: string, what: 'app.create' | `${AppId}/${string}`): string {
  return `${what} ${request}`;
}

/** Applies a batch of ops, copying each affected part of the state only once. */
export class FoldBatch {
  readonly #base: FoldState;
  readonly #shunned: ReadonlyMap<OpId, string>;
  readonly #edits = new Map<AppId, AppEdit>();
  readonly #flaws = new Map<OpId, string>();
  readonly #requests;
  readonly #writes;
  #timeline;
  /** Cluster-wide state, including this batch's changes. */
  #cluster: ClusterState;

  constructor(base: FoldState, shunned: ReadonlyMap<OpId, string>) {
    this.#base = base;
    this.#cluster = base;
    this.#timeline = base.timeline;
    this.#shunned = shunned;
    this.#requests = base.requests.edit();
    this.#writes = base.writes.edit();
  }

  /** An op that cannot be applied is quarantined with the reason, and the batch continues. */
  apply(op: FoldOp): void {
    const { reading } = op;
    const shunned = this.#shunned.get(op.id);
    if (shunned !== undefined) this.#flaws.set(op.id, shunned);
    else if (reading.tag === 'flawed') this.#flaws.set(op.id, reading.reason);
    else if (reading.tag === 'body') {
      try {
        this.#applyBody(op, reading.body);
        if (op.stamp !== null) this.#noteStamp(op.id, op.stamp);
        this.#timeline = withEvents(this.#timeline, op, reading.body);
      } catch (error) {
        if (error instanceof SnapshotDamage) throw error;
        this.#flaws.set(op.id, messageOf(error));
      }
    }
  }

  done(): FoldState {
    const base = this.#base;
    const edits = [...this.#edits];
    const quarantined =
      this.#flaws.size === 0 ? base.quarantined : new Map([...base.quarantined, ...this.#flaws]);
    const unchanged = {
      ...base,
      ...this.#cluster,
      quarantined,
      timeline: this.#timeline,
      requests: this.#requests.done(),
      writes: this.#writes.done(),
    };
    if (edits.length === 0) return unchanged;
    const apps = ChunkedMap.from(base.apps).withAll(edits.map(([id, edit]) => [id, keptOf(edit.done())]));
    const hasNewNames = edits.some(([, edit]) => edit.hasNewName);
    const names = hasNewNames ? assignNames(nameClaims(apps)) : base.names;
    const domains = nextDomainHolders(base.domains, base.apps, apps, [...this.#edits.keys()]);
    const hasNewAddonNames = edits.some(([, edit]) => edit.hasNewAddonNames);
    const addonNames = hasNewAddonNames ? assignAddonNames(apps.values()) : base.addonNames;
    const hasNewPorts = edits.some(([, edit]) => edit.hasNewPorts);
    const ports = hasNewPorts ? assignPortNumbers([...apps.values()]) : base.ports;
    const shown = this.#show(apps, hasNewNames ? names : null, { addonNames, ports });
    return { ...unchanged, apps, shown, names, domains, addonNames, ports };
  }

  #applyBody(op: FoldOp, body: OpBody): void {
    if (isAboutApp(body)) {
      const app = this.#edit(body);
      // An outcome changes no setting, and older agents must show the same time.
      if (body.kind !== 'release.outcome' && body.kind !== 'app.end' && !body.kind.startsWith('variant.'))
        app.set({ updatedAt: Math.max(app.state.updatedAt, op.hlc.ms) });
      (OP_FOLDS[body.kind] as AppFold<BodyAboutApp>)(app, op, body);
      this.#noteRequest(op, body);
    } else {
      const fold = OP_FOLDS[body.kind] as ClusterFold<typeof body>;
      this.#cluster = { ...this.#cluster, ...fold(this.#cluster, op, body) };
    }
  }

  #edit(body: BodyAboutApp): AppEdit {
    const known = this.#edits.get(body.app);
    if (known !== undefined) return known;
    const edit = new AppEdit(wholeOf(this.#base.apps.get(body.app) ?? newApp(body.app)));
    this.#edits.set(body.app, edit);
    return edit;
  }

  #noteStamp(id: OpId, stamp: string): void {
    keepLeast(this.#requests, markOf(stamp), id);
    keepLeast(this.#writes, stamp, id);
  }

  #noteRequest({ id }: FoldOp, body: BodyAboutApp): void {
    if ((body.kind !== 'app.create' && body.kind !== 'release') || body.request === null) return;
    const what = body.kind === 'release' ? (`${body.app}/${body.cause}` as const) : body.kind;
    keepLeast(this.#requests, body.request, id);
    keepLeast(this.#writes, requestKey(body.request, what), id);
  }

  /**
   * Rebuilds the views of edited apps, and of apps whose name, add-on names or port numbers changed because of other
   * apps.
   */
  #show(
    apps: ReadonlyMap<AppId, AppState>,
    names: FoldState['names'] | null,
    { addonNames, ports }: Pick<FoldState, 'addonNames' | 'ports'>,
  ): ReadonlyMap<AppId, App> {
    const base = this.#base;
    const shown = new Map<AppId, App>();
    const isRenamed = ({ id, addons }: AppState): boolean =>
      base.shown.has(id) &&
      ([...addons.keys()].some((addon) => addonNames.get(addon) !== base.addonNames.get(addon)) ||
        !isSame(ports.ofApp.get(id), base.ports.ofApp.get(id)));
    const isAnyRenamed = addonNames !== base.addonNames || ports !== base.ports;
    const renamed = isAnyRenamed ? [...apps.values()].filter(isRenamed) : [];
    for (const id of new Set([...this.#edits.keys(), ...renamed.map((app) => app.id)])) {
      const state = apps.get(id);
      const wanted = state?.name[0]?.value;
      if (state === undefined || wanted === undefined) continue;
      const name = state.destroyed ? wanted : (base.shown.get(id)?.name ?? wanted);
      const app = toApp(state, name, addonNames, ports.ofApp.get(id));
      if (app !== null) shown.set(id, app);
    }
    for (const [name, id] of names ?? []) {
      const app = shown.get(id) ?? base.shown.get(id);
      if (app !== undefined && app.name !== name) shown.set(id, { ...app, name });
    }
    return ChunkedMap.from(base.shown).withAll(shown);
  }
}

function isAboutApp(body: OpBody): body is BodyAboutApp {
  return 'app' in body;
}

function keepLeast(
  ids: { get(key: string): OpId | undefined; set(key: string, id: OpId): void },
  key: string,
  id: OpId,
) {
  const held = ids.get(key);
  if (held === undefined || id < held) ids.set(key, id);
}

function isSame<K, V>(a: ReadonlyMap<K, V> = new Map(), b: ReadonlyMap<K, V> = new Map()): boolean {
  return a.size === b.size && [...a].every(([key, value]) => b.get(key) === value);
}

function nameClaims(apps: ReadonlyMap<AppId, AppState>): readonly Claim<AppName>[] {
  return liveApps(apps).flatMap(({ id, name: [first] }) =>
    first === undefined ? [] : [{ id, wanted: first.value, hlc: first.hlc }],
  );
}

function liveApps(apps: ReadonlyMap<AppId, AppState>): readonly AppState[] {
  return [...apps.values()].filter((app) => app.created !== null && !app.destroyed);
}
