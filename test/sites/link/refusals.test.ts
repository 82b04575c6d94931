import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import {
  answerExchange,
  FILE_SERVICE,
  type FileRequest,
  OFFICE_FILE_SERVICE,
} from '../../../agent/data/backups/sites/file-service.ts';
import { keepBackedUp } from '../../../agent/data/backups/sites/keep-backed-up.ts';
import { OfficeFolder } from '../../../agent/data/backups/sites/office-folder.ts';
import { openDataDir } from '../../../agent/boot/data-dir.ts';
import { takeInviteAtStart } from '../../../agent/boot/joining/take-invite.ts';
import { BY_KITH } from '../../../agent/lib/by-kith.ts';
import { signerOf } from '../../../agent/sites/lib/link-keys.ts';
import { acceptInvite } from '../../../agent/sites/link/accept-invite.ts';
import { Connection } from '../../../outside/channels/connection.ts';
import { exchangeVerdicts, greet, type Credentials } from '../../../agent/sites/link/handshake.ts';
import { LinkCarrier } from '../../../agent/sites/link/link-carrier.ts';
import type { LinkParts } from '../../../agent/sites/link/link-parts.ts';
import { Notebook } from '../../../agent/sites/link/notebook.ts';
import { OfficeEnd } from '../../../agent/sites/link/office-end.ts';
import { pack, REPORT_BYTES_MAX, unpack } from '../../../agent/sites/link/packing.ts';
import { answering, answerRequest, askOver, sendRequest } from '../../../agent/sites/link/requests.ts';
import { Sessions } from '../../../agent/sites/link/sessions.ts';
import { SiteEnd } from '../../../agent/sites/link/site-end.ts';
import { AgentSiteLinks } from '../../../agent/sites/link/site-links.ts';
import { Trust } from '../../../agent/sites/link/trust.ts';
import type { LinkService } from '../../../src/interfaces/site-links.ts';
import { emptyLogs } from '../../../src/ledger/author-logs.ts';
import { removalsIn } from '../../../src/ledger/sites/link-keys.ts';
import { mustFindLink } from '../../../src/ledger/sites/links.ts';
import { PURPOSES, SIDES, type LinkFields, type LinkTerms } from '../../../src/ledger/sites/site-types.ts';
import type { Signer } from '../../../src/ledger/signing.ts';
import { APPS_PART } from '../../../src/sites/apps/apps-part.ts';
import { ENTRANCE, LANE } from '../../../src/sites/entrance/protocol.ts';
import { formatSiteInvite } from '../../../src/sites/link/invite-token.ts';
import { HELD, INTRODUCE, ORDER, REPORT, SPEAKERS } from '../../../src/sites/link/messages.ts';
import { logsService } from '../../../src/sites/logs/log-service.ts';
import { tunnelService } from '../../../src/sites/tunnel/tunnel-service.ts';
import { UPGRADE_PART } from '../../../src/sites/upgrades/upgrade-part.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { appId, createApp, testSigner } from '../../ledger/builders.ts';
import { DIRECT_CALLS } from '../../../agent/data/backups/folder-helper/file-calls.ts';

const site = appId(1);
const SEED = 'A'.repeat(43);
const [OWN, THEIRS, STRANGER, TICKET] = [signerOf(SEED), testSigner(1), testSigner(2), testSigner(3)];
const NEVER = new AbortController().signal;
const PING = {
  name: 'ping',
  answeredBy: 'office',
  purposes: PURPOSES,
  request: z.null(),
  reply: z.null(),
} as const;

/** Both ends of a finished TLS handshake. connection.test.ts covers the binding to a real one. */
function socketPair(): [TLSSocket, TLSSocket] {
  const pair = duplexPair();
  for (const end of pair) {
    const same = () => end;
    Object.assign(end.on('error', same), {
      getProtocol: () => 'TLSv1.3',
      exportKeyingMaterial: () => Buffer.alloc(32),
      setNoDelay: same,
      setKeepAlive: same,
      bytesRead: 0,
    });
    onTestFinished(() => void end.destroy());
  }
  return pair as [TLSSocket, TLSSocket];
}

/** One end of a link, which has pinned the key `THEIRS`. */
function setUp(change: Partial<LinkTerms> = {}) {
  const terms = { name: 'leeds', purpose: 'apps', side: 'office', dialler: 'site', ...change } as const;
  const localPeer = new LedgerPeer();
  const set = (fields: Partial<LinkFields>) => localPeer.write({ type: 'site.set', site, fields }, BY_KITH);
  const addKey = ({ peer }: Signer) =>
    localPeer.write(
      {
        type: 'site.key',
        key: peer,
        secret: localPeer.seal('', '', SEED),
        after: removalsIn(localPeer.view()),
      },
      BY_KITH,
    );
  addKey(OWN);
  set({ terms, pin: THEIRS.peer });
  const siteLinks = new AgentSiteLinks(localPeer);
  siteLinks.serve(PING, async () => ({ reply: null }));
  const parts = {
    localPeer,
    siteLinks,
    mesh: new MemoryNetwork().add(localPeer.self),
    stored: async () => {},
    authorLogs: emptyLogs,
    tlsPair: {},
    joinCluster: (token: string) => localPeer.join(token).then(() => Promise.reject(new Error('Joined'))),
    tasks: { run: () => {} },
    chores: testChores({ closing: AbortSignal.abort() }),
    setbacks: { failed: () => {}, succeeded: () => {} },
    closing: NEVER,
    log: pino({ level: 'silent' }),
  } as unknown as LinkParts;
  const notebook = new Notebook(parts, () => {});
  const trust = new Trust(parts, notebook);
  const other: Credentials = {
    site,
    side: terms.side === 'site' ? 'office' : 'site',
    key: THEIRS,
    pin: OWN.peer,
    ticket: null,
    isEmpty: true,
    isDirect: false,
    formerKey: () => null,
  };
  async function meet(credentials: Partial<Credentials> = {}) {
    const [near, far] = socketPair();
    greet(far, { ...other, ...credentials }).catch(() => {});
    return { far, greeted: await trust.greet(near, site, false) };
  }
  async function agree(
    credentials: Partial<Credentials>,
    verdict: { tag: string; token?: string } = { tag: 'welcome' },
  ) {
    const { far, greeted } = await meet(credentials);
    exchangeVerdicts(far, verdict).catch(() => {});
    await trust.agree(greeted);
  }
  const session = (socket = socketPair()[0]) => ({
    site,
    ownKey: OWN.peer,
    theirKey: THEIRS.peer,
    hasTwin: () => false,
    note: () => {},
    connection: new Connection(socket, { isDialler: false, onChannel: () => {} }),
  });
  const link = () => mustFindLink(localPeer.view(), site);
  return {
    terms,
    localPeer,
    siteLinks,
    parts,
    notebook,
    trust,
    other,
    set,
    addKey,
    meet,
    agree,
    session,
    link,
  };
}

type Stage = ReturnType<typeof setUp>;

test.for<[string, string, LinkService<unknown, unknown>]>([
  ['commands', 'site apps', tunnelService],
  ['new boxes', 'site apps', INTRODUCE],
  ['logs', 'office apps', logsService],
  ['lanes', 'site entrance', LANE],
  ['backups', 'site backups', FILE_SERVICE],
])('requests for %s are answered by one side, on one kind of link', async ([, expected, declared]) => {
  const service = { ...declared, request: z.null(), reply: z.null() };
  const answered: string[] = [];
  for (const side of SIDES)
    for (const purpose of PURPOSES) {
      const [near, far] = socketPair();
      const answer = () => {
        answered.push(`${side} ${purpose}`);
        return null;
      };
      await Promise.allSettled([
        sendRequest(near, service, null, NEVER),
        answerRequest(far, { id: site, name: 'leeds', side, purpose }, () => answering(service, answer)),
      ]);
    }
  expect(answered).toEqual([expected]);
});

test.for([
  ['malformed', 5],
  ['oversized', 'x'.repeat(70_000)],
] as const)('an office does not handle a %s request', async ([, request]) => {
  const [near, far] = socketPair();
  const handled: string[] = [];
  near.resume().write(JSON.stringify({ service: 'ping', request }));
  setImmediate(() => near.write('\n'));
  await answerRequest(far, setUp().link(), () =>
    answering({ ...PING, request: z.string(), reply: z.number() }, (text) => handled.push(text)),
  );
  expect(handled).toHaveLength(0);
});

test.for(PURPOSES)('a site for %s reads only the parts of an order that suit its link', (purpose) => {
  const { localPeer, siteLinks } = setUp({ side: 'site', purpose });
  const all = [APPS_PART, UPGRADE_PART, ENTRANCE].map(({ name, purposes }) => ({
    name,
    purposes,
    order: z.string(),
    report: z.null(),
  }));
  const packed = pack(JSON.stringify(Object.fromEntries(all.map(({ name }) => [name, name]))));
  localPeer.write(
    {
      type: 'site.order',
      site,
      follows: 0,
      order: { number: 1, hash: 'h', basis: {}, pieces: [localPeer.seal('', '', packed)] },
    },
    BY_KITH,
  );
  expect(all.flatMap((part) => siteLinks.orderOf(site, part) ?? [])).toEqual(
    { apps: ['apps', 'upgrade'], entrance: ['entrance'], backups: [] }[purpose],
  );
});

test.for(SIDES)('the %s of an entrance sends nothing about its apps', async (side) => {
  const { parts, siteLinks, notebook, trust, meet, link } = setUp({ side, purpose: 'entrance' });
  for (const purpose of PURPOSES) {
    const part = { name: purpose, purposes: [purpose], order: z.null(), report: z.null() };
    siteLinks.orderWith(part, () => null);
    siteLinks.reportWith(part, () => null);
  }
  const sent = Promise.withResolvers<string>();
  const take = (packed: string) => {
    sent.resolve(packed);
    return null;
  };
  const services = [
    answering(ORDER, ({ packed }) => take(packed)),
    answering(REPORT, take),
    answering(HELD, () => null),
  ];
  const [near, far] = socketPair();
  const opposite = { ...link(), side: side === 'site' ? 'office' : 'site' } as const;
  const connection = new Connection(far, {
    isDialler: true,
    onChannel: (channel) =>
      void answerRequest(channel, opposite, (name) => services.find(({ service }) => service.name === name)),
  });
  new Sessions({ ...parts, chores: testChores() }, notebook, trust).begin(
    { ...(await meet()).greeted, socket: near },
    false,
  );
  if (side === 'office') await askOver(connection, HELD, null);
  expect(unpack(await sent.promise, REPORT_BYTES_MAX)).toEqual({ entrance: null });
});

const claiming = ({ peer }: Signer): Signer => ({ ...STRANGER, peer });

test.for<[string, Partial<Credentials>]>([
  ['a key', { key: claiming(THEIRS) }],
  ['a former key', { key: STRANGER, formerKey: () => claiming(THEIRS) }],
  ['an invite', { ticket: claiming(TICKET) }],
  ['the other side', { side: 'office' }],
  ['this link', { site: appId(2) }],
])('refuses a greeting without a valid proof for %s', async ([, credentials]) => {
  await expect(setUp().meet(credentials)).rejects.toThrow('signature is wrong');
});

test('a site talks only to the office whose key it has pinned', async () => {
  await expect(setUp({ side: 'site' }).meet({ key: STRANGER })).rejects.toThrow("office's key");
});

test('an office admits a new box only with an open invite, and none once the link has ended', async () => {
  const { set, agree, link } = setUp();
  const invite = { key: TICKET.peer, office: OWN.peer, expiresAt: 1, boxes: 1, usedBy: [] };
  set({ pin: null, invite });
  await expect(agree({ ticket: TICKET })).rejects.toThrow('expired');
  set({ invite: { ...invite, expiresAt: Date.now() + 3_600_000 } });
  await expect(agree({ ticket: STRANGER })).rejects.toThrow('neither');
  await agree({ ticket: TICKET });
  await expect(agree({ key: STRANGER, ticket: TICKET })).rejects.toThrow('neither');
  expect(link().pin).toBe(THEIRS.peer);
  set({ isEnded: true });
  await expect(agree({})).rejects.toThrow('neither');
});

test.for<[string, Partial<LinkTerms>, number]>([
  ['an empty box for apps', { side: 'site' }, 1],
  ['a box with an app', { side: 'site' }, 0],
  ['a backup site', { side: 'site', purpose: 'backups' }, 0],
  ['an office', {}, 0],
])('only an empty box for apps joins a cluster that the other end names: %s', async ([who, terms, joins]) => {
  const { localPeer, agree } = setUp(terms);
  if (who === 'a box with an app') localPeer.write(createApp(), BY_KITH);
  await agree({}, { tag: 'join', token: 'invite' }).catch(() => {});
  expect(localPeer.joins).toHaveLength(joins);
});

function removeHost({ localPeer }: Stage, peer = STRANGER.peer): void {
  localPeer.write({ type: 'member.admit', peer: STRANGER.peer, invite: null, name: 'cellar' }, BY_KITH);
  localPeer.write({ type: 'member.remove', peer, force: true }, BY_KITH);
}

test.for<[string, (stage: Stage) => unknown]>([
  ['the other key is replaced', ({ set }) => set({ pin: STRANGER.peer })],
  [
    'its own key is replaced',
    (stage) => {
      removeHost(stage);
      stage.addKey(TICKET);
    },
  ],
  ['it is no longer a member', ({ localPeer }) => Object.assign(localPeer, { self: STRANGER.peer })],
  [
    'it is the copy of another host',
    ({ localPeer }) => Object.assign(localPeer, { twins: () => ({ copyOf: {} }) }),
  ],
  ['its ledger is in doubt', ({ localPeer }) => (localPeer.hasUndoneOps = true)],
  [
    'its cluster is a rehearsal',
    ({ localPeer }) => localPeer.write({ type: 'cluster.standing', standing: 'rehearsal' }, BY_KITH),
  ],
])('a host ends its connections and takes no more when %s', async ([, change]) => {
  const stage = setUp();
  const sessions = new Sessions(stage.parts, stage.notebook, stage.trust);
  const [main, direct, late] = [await stage.meet(), await stage.meet(), await stage.meet()];
  sessions.begin(main.greeted, false);
  sessions.addDirect(direct.greeted);
  const closed = () => {
    sessions.review();
    return [main, direct].map(({ greeted }) => greeted.socket.destroyed);
  };
  expect(closed()).toEqual([false, false]);
  change(stage);
  expect(closed()).toEqual([true, true]);
  expect(() => sessions.begin(late.greeted, false)).toThrow('has changed');
  expect(() => sessions.addDirect(late.greeted)).toThrow('has changed');
});

test('a rehearsal does not greet the sites of its original', async () => {
  const { localPeer, meet } = setUp();
  localPeer.write({ type: 'cluster.standing', standing: 'rehearsal' }, BY_KITH);
  await expect(meet()).rejects.toThrow('may not use');
});

test('a direct connection needs the pinned key, and ends with the link', async () => {
  const { parts, localPeer, other, set } = setUp();
  const carrier = new LinkCarrier(parts);
  async function connect(key: Signer) {
    const [near, far] = socketPair();
    carrier.take(near, '127.0.0.1');
    await greet(far, { ...other, key, isDirect: true });
    return { near, far };
  }
  await expect(sendRequest((await connect(STRANGER)).far, PING, null, NEVER)).rejects.toThrow(
    'did not answer',
  );
  const { near, far } = await connect(THEIRS);
  await sendRequest(far, PING, null, NEVER);
  expect(near.destroyed).toBe(false);
  set({ isEnded: true });
  carrier.follow(localPeer.view());
  expect(near.destroyed).toBe(true);
});

test('an office gets no invite from a site that it dials', async () => {
  const { parts, notebook, session, link } = setUp({ side: 'site', dialler: 'office' });
  const served = new SiteEnd(parts, notebook)
    .begin(session())
    .services.find(({ service }) => service.name === INTRODUCE.name);
  await expect(served?.answer(STRANGER.peer as never, link(), NEVER)).rejects.toMatchObject({
    code: 'forbidden',
  });
});

test('a site admits no second box before its first order, which may ask for a restore', async () => {
  const { parts, notebook, session, link } = setUp({ side: 'site' });
  // Every wait runs out at once.
  Object.assign(parts.localPeer, { when: async (holds: () => boolean) => holds() });
  const served = new SiteEnd(parts, notebook)
    .begin(session())
    .services.find(({ service }) => service.name === INTRODUCE.name);
  await expect(served?.answer(STRANGER.peer as never, link(), NEVER)).rejects.toThrow('first order');
});

test.for([true, false])('an invite in the settings ends a link only on a lone box: %s', async (isAlone) => {
  await using temp = await tempDir();
  const { parts, localPeer, link } = setUp({ side: 'site' });
  const own = localPeer.view.bind(localPeer);
  const other = [...own().members.values()].map((member) => [STRANGER.peer, member] as const);
  const view = () => ({ ...own(), members: new Map([...own().members, ...(isAlone ? [] : other)]) });
  localPeer.view = view;
  const invite = formatSiteInvite({ ...link(), site: appId(2), office: STRANGER.peer, ticket: SEED });
  await takeInviteAtStart({ ...parts, view, dir: await openDataDir(temp.path) } as never, invite);
  expect(view().sites?.links.keys().toArray()).toEqual([isAlone ? appId(2) : site]);
});

test("an office limits the size and the rate of a site's reports", async () => {
  const { parts, notebook, session, link } = setUp();
  const served = new OfficeEnd(parts, notebook)
    .begin(session())
    .services.find(({ service }) => service.name === REPORT.name);
  const report = async (packed: string) => served?.answer(packed as never, link(), NEVER);
  await expect(report(pack(JSON.stringify({ a: 'x'.repeat(REPORT_BYTES_MAX) })))).rejects.toThrow(
    'too large',
  );
  await expect(Promise.all(Array<string>(250).fill(pack('{}')).map(report))).rejects.toThrow('too many');
});

test.for<Partial<LinkTerms>>([{ side: 'site', purpose: 'backups' }, { side: 'office' }])(
  'an invite cannot turn the link %o into a site for apps',
  async (terms) => {
    const token = formatSiteInvite({
      site,
      name: 'leeds',
      purpose: 'apps',
      dialler: 'site',
      office: THEIRS.peer,
      ticket: SEED,
      addresses: [],
    });
    await expect(acceptInvite(setUp(terms).localPeer, token)).rejects.toThrow('contradicts');
  },
);

test('a replacement does not open empty if the former box has deleted and denied its backups', async () => {
  await using temp = await tempDir();
  const { parts, localPeer } = setUp({ side: 'site' });
  const order = { hash: 'a'.repeat(26), basis: {}, number: 1, pieces: [Buffer.from('order')] };
  localPeer.write({ type: 'site.order', site, follows: 0, order }, BY_KITH);
  const folder = new OfficeFolder({
    calls: DIRECT_CALLS,
    path: temp.path,
    record: join(temp.path, 'record'),
    quotaBytes: null,
  });
  const path = 'kith-cluster-leeds-20260101T030000Z-abcdef.tar.age';
  writeFileSync(join(temp.path, path), 'sales');
  await folder.answer({ do: 'remove', path }, Buffer.alloc(0), NEVER);
  const siteLinks = {
    contact: () => ({ isConnected: true }),
    onChange: () => new DisposableStack(),
    orderOf: () => ({ restore: 'may', passphrase: 'secret', cron: '@daily', zone: 'UTC', keep: 1 }),
    async open(_site: string, _service: unknown, asked: FileRequest) {
      const [channel, far] = duplexPair();
      void answerExchange(far, far, asked, (body) => folder.answer(asked, body, NEVER));
      return { channel };
    },
  };
  const end = new AbortController();
  const backups = { restoreCluster: async () => end.abort('restored'), finishRestore: async () => null };
  const duty = { kind: 'orders', key: `orders/${site}` } as const;
  await keepBackedUp(
    { ...parts, siteLinks, backups, chores: testChores() } as never,
    duty,
    end.signal,
    async () => end.abort('opened'),
  ).catch(() => undefined);
  expect(end.signal.reason).toBe('restored');
});

/** A host of the office. A box names the agents that it sees as `PEER RUN`, its own first. */
function officeHost(network = new MemoryNetwork()) {
  const { parts, notebook, trust, meet, link } = setUp();
  const mesh = network.add(parts.localPeer.self);
  const sessions = new Sessions({ ...parts, mesh }, notebook, trust);
  parts.siteLinks.serve(OFFICE_FILE_SERVICE, async () => ({ reply: null }));
  async function connect(agents: string[], state = 'running') {
    const speakers = agents.map((each) => ({ cluster: 'c', peer: each[0]!, run: each[2]! }));
    const served = state === 'older' ? undefined : answering(SPEAKERS, () => speakers);
    const [[near, far], { greeted }] = [socketPair(), await meet({ speaker: speakers[0] })];
    const box = new Connection(far, {
      isDialler: true,
      onChannel: (channel) =>
        void (state === 'dead'
          ? near.destroy()
          : answerRequest(channel, { ...link(), side: 'site' }, () => served)),
    });
    return { box, held: sessions.begin({ ...greeted, socket: near }, false) };
  }
  const isRefused = () =>
    sessions.twins.mustBeSingle(site).then(
      () => false,
      () => true,
    );
  return { self: mesh.self, notebook, connect, isRefused };
}

test.for<[string, boolean, string[], string, string]>([
  ['a copy of its box', true, ['a 1'], 'running', 'a 2'],
  ['a copy of a box with an older agent', true, ['a 1'], 'older', 'a 2'],
  ['a copy of its other box', true, ['a 1', 'b 1'], 'running', 'b 2'],
  ['a reboot or a moved card', false, ['a 1'], 'dead', 'a 2'],
  ['a new address', false, ['a 1'], 'running', 'a 1'],
  ['a split', false, ['a 1'], 'running', 'b 2'],
])(
  "the office refuses a site's commands and backups after %s: %s",
  async ([, isCopy, first, state, second]) => {
    const office = officeHost();
    await office.connect(first, state);
    const { box } = await office.connect([second]);
    expect(await office.isRefused()).toBe(isCopy);
    expect(await askOver(box, OFFICE_FILE_SERVICE, { do: 'undelete' }).catch(({ code }) => code)).toBe(
      isCopy ? 'conflict' : null,
    );
  },
);

test.for(['original', 'copy'] as const)(
  'only the original is the site once the other is off: %s',
  async (left) => {
    const office = officeHost();
    const [original, copy] = [await office.connect(['a 1']), await office.connect(['a 2'])];
    expect(await office.isRefused()).toBe(true);
    (left === 'copy' ? original : copy).held.close();
    expect(await office.isRefused()).toBe(left === 'copy');
  },
);

test('notices a copy that is connected to another host of the office', async () => {
  const network = new MemoryNetwork();
  const [one, two] = [officeHost(network), officeHost(network)];
  await one.connect(['a 1']);
  vi.spyOn(two.notebook, 'holders').mockReturnValue([two.self, one.self]);
  await two.connect(['a 2']);
  expect(await two.isRefused()).toBe(true);
});
