/*
 * Reports and contact times change too often for the ledger, which never shrinks. Every host keeps them in a file, and
 * follows the notes of the other hosts. That also tells it which of them holds each connection.
 */
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { z } from 'zod';
import { replaceFile } from '../../../outside/replace.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Contact } from '../../../src/interfaces/site-links.ts';
import type { WaitOptions } from '../../../src/interfaces/when.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { emptyNote, mergeNotes, noteShape, type Note } from '../../../src/sites/link/notes.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import { openStream } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { jsonLines, toJsonLine } from '../../lib/processes/json-lines.ts';
import { Changes } from '../../lib/waiting/changes.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { LinkParts } from './link-parts.ts';

const NOTES: PeerService<null, null> = { name: 'site-notes', request: z.null(), reply: z.null() };
const fileShape = z.object({ cluster: z.string(), notes: z.array(noteShape) });
const lineShape = z.object({ note: noteShape, heldSince: z.number().nullable() });
const LINE_BYTES_MAX = 1024 * 1024;
/** Times and counts alone are saved this rarely, to spare SD cards. */
const SAVE_MS_MAX = 10 * 60_000;
const SAVE_MS_PER_SITE = 30;

type Field = 'seen' | 'attempt' | 'report';

const thisMonth = (): string => new Date().toISOString().slice(0, 7);

export class Notebook {
  readonly #parts: LinkParts;
  readonly #onNews: () => void;
  readonly #notes = new Map<SiteId, Note>();
  readonly #holders = new Map<SiteId, Map<PeerId, number>>();
  readonly #followers = new Set<(site: SiteId) => void>();
  readonly #changes = new Changes();
  #saving: KeptChore | null = null;
  #isSaved = true;

  constructor(parts: LinkParts, onNews: () => void) {
    this.#parts = parts;
    this.#onNews = onNews;
  }

  async start(): Promise<void> {
    const { localPeer, notesPath, mesh, log } = this.#parts;
    try {
      const { cluster, notes } = fileShape.parse(JSON.parse(await readFile(notesPath, 'utf8')));
      // This host may have joined another cluster since.
      if (cluster === localPeer.view().cluster) for (const note of notes) this.#notes.set(note.site, note);
    } catch (err) {
      // The other hosts and the sites send everything again.
      if ((err as NodeJS.ErrnoException).code !== 'ENOENT')
        log.warn({ err }, 'cannot read the notes on sites');
    }
    serveStream(mesh, NOTES, () => ({ reply: null, out: this.#feed() }));
    this.#keepFollowing();
    this.#keepSaved();
  }

  note(site: SiteId): Note {
    return this.#notes.get(site) ?? emptyNote(site);
  }

  /** The newest connection comes first, because an older one may have died unnoticed. */
  holders(site: SiteId): readonly PeerId[] {
    return [...(this.#holders.get(site) ?? [])].sort((a, b) => b[1] - a[1]).map(([peer]) => peer);
  }

  whenReleased(site: SiteId, options: WaitOptions): Promise<boolean> {
    return this.#changes.when(() => this.holders(site).length === 0, options);
  }

  contact(site: SiteId): Contact {
    const { seen, attempt, bytes } = this.note(site);
    const isConnected = (this.#holders.get(site)?.size ?? 0) > 0;
    const { version: _, ...noted } = { version: 0, lastAt: null, ...seen, ...(!isConnected && attempt) };
    const month = thisMonth();
    const counts = Object.entries(bytes).filter(([key]) => key.startsWith(month));
    return { ...noted, isConnected, bytesThisMonth: counts.reduce((sum, [, count]) => sum + count, 0) };
  }

  write<Name extends Field>(
    site: SiteId,
    field: Name,
    value: Omit<NonNullable<Note[Name]>, 'version'>,
  ): void {
    const version = Math.max(Date.now(), (this.note(site)[field]?.version ?? 0) + 1);
    this.#take({ ...emptyNote(site), [field]: { ...value, version } });
    this.#share(site);
  }

  count(site: SiteId, bytes: number): void {
    const key = `${thisMonth()} ${this.#parts.mesh.self}`;
    this.#take({ ...emptyNote(site), bytes: { [key]: (this.note(site).bytes[key] ?? 0) + bytes } });
    this.#share(site);
  }

  hold(site: SiteId, isHeld: boolean): void {
    const since = Math.max(Date.now(), ...(this.#holders.get(site)?.values() ?? [])) + 1;
    this.#setHolder(site, this.#parts.mesh.self, isHeld ? since : null);
    this.#share(site);
  }

  #share(site: SiteId): void {
    for (const follower of this.#followers) follower(site);
  }

  #take(note: Note): void {
    const before = this.note(note.site);
    const merged = mergeNotes(before, note);
    const month = thisMonth();
    const bytes = Object.fromEntries(Object.entries(merged.bytes).filter(([key]) => key >= month));
    this.#notes.set(note.site, { ...merged, bytes });
    this.#isSaved = false;
    if (merged.report !== before.report) this.#tell();
  }

  #setHolder(site: SiteId, peer: PeerId, since: number | null): void {
    const holders = this.#holders.get(site) ?? new Map<PeerId, number>();
    if ((holders.get(peer) ?? null) === since) return;
    if (since === null) holders.delete(peer);
    else this.#holders.set(site, holders.set(peer, since));
    this.#tell();
  }

  #tell(): void {
    this.#saving?.wake();
    this.#changes.announce();
    this.#onNews();
  }

  /** All notes, and then those that this host changes. A slow reader gets only the newest of each. */
  #feed(): Readable {
    const due = new Set(this.#notes.keys());
    const sent = new WeakSet<object>();
    let isWanted = false;
    const flush = (): void => {
      for (const site of due) {
        if (!isWanted) return;
        due.delete(site);
        const note = this.note(site);
        const report = note.report === null || sent.has(note.report) ? null : note.report;
        if (report !== null) sent.add(report);
        const heldSince = this.#holders.get(site)?.get(this.#parts.mesh.self) ?? null;
        isWanted = out.push(toJsonLine({ note: { ...note, report }, heldSince }));
      }
    };
    const follower = (site: SiteId): void => {
      due.add(site);
      queueMicrotask(flush);
    };
    const out = new Readable({
      read(): void {
        isWanted = true;
        flush();
      },
    });
    this.#followers.add(follower);
    return out.once('close', () => this.#followers.delete(follower));
  }

  #keepFollowing(): void {
    const { mesh, chores } = this.#parts;
    let connects = 0;
    const { wake } = chores.keepEach({
      name: 'follow the notes on sites',
      due: () => mesh.connected(),
      workOf: (peer) => `follow the notes of ${peer} on sites`,
      inputsOf: () => [connects],
      untilNotDue: true,
      retry: { firstMs: 200, maxMs: 5_000 },
      withinMs: UNTIL_STUCK,
      run: (peer, signal) => this.#follow(peer, signal),
    });
    mesh.onConnected(() => {
      connects += 1;
      wake();
    });
  }

  async #follow(peer: PeerId, signal: AbortSignal): Promise<void> {
    const { mesh, log } = this.#parts;
    try {
      const { channel } = await openStream(mesh, peer, NOTES, null, { withinMs: 10_000, signal });
      for await (const line of jsonLines(LINE_BYTES_MAX)(channel)) {
        const { note, heldSince } = lineShape.parse(line);
        this.#take(note);
        this.#setHolder(note.site, peer, heldSince);
      }
    } catch (err) {
      // The peer has stopped, or has not heard of the first link yet.
      log.debug({ peer, err }, 'cannot follow the notes on sites');
    }
    for (const site of this.#holders.keys()) this.#setHolder(site, peer, null);
  }

  #keepSaved(): void {
    const { chores, tasks, closing } = this.#parts;
    const name = 'save the reports of sites';
    const saving = chores.keep({
      name,
      everyMs: SAVE_MS_MAX,
      withinMs: SAVE_MS_MAX,
      run: async (signal) => {
        await this.#save();
        await pause(Math.max(1_000, SAVE_MS_PER_SITE * this.#notes.size), signal);
      },
    });
    this.#saving = saving;
    closing.addEventListener('abort', () => tasks.run(name, () => saving.stop().then(() => this.#save())));
  }

  async #save(): Promise<void> {
    const { localPeer, notesPath } = this.#parts;
    if (this.#isSaved) return;
    this.#isSaved = true;
    const { cluster, sites } = localPeer.view();
    for (const site of sites?.ended.keys() ?? []) this.#notes.delete(site);
    try {
      await replaceFile(notesPath, JSON.stringify({ cluster, notes: [...this.#notes.values()] }));
    } catch (error) {
      this.#isSaved = false;
      throw error;
    }
  }
}
