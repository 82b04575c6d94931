/* One host of a backup site keeps all files of an office. The host that holds the link passes requests on to it. */
import { join } from 'node:path';
import { Duplex, PassThrough } from 'node:stream';
import { z } from 'zod';
import type { PeerId } from '../../../../src/ids.ts';
import { SITE_NAME } from '../../../../src/ledger/sites/site-bodies.ts';
import { askPeer, openStream } from '../../../lib/peer-service/ask.ts';
import { serve, serveStream } from '../../../lib/peer-service/serve.ts';
import { type PeerService, anyReply } from '../../../lib/peer-service/service.ts';
import type { BackupParts } from '../parts.ts';
import { answerExchange, exchange, type FileRequest, fileRequest } from './file-service.ts';
import { OfficeFolder } from './office-folder.ts';
import { SITE_FOLDER } from '../../../../src/ledger/backups/backup-sites.ts';
import { policyOf } from '../../../../src/ledger/protection/policy.ts';
import { DIRECT_CALLS } from '../folder-helper/file-calls.ts';
import { helperCalls } from '../folder-helper/helper-calls.ts';

const ANSWER_MS = 20_000;

export type FolderParts = Pick<BackupParts, 'localPeer' | 'mesh' | 'dir' | 'closing'> & {
  readonly config: { readonly backupDir: string | null; readonly backupQuotaMiB: number | null };
};

/** The host with the highest claim keeps the folder. */
const CLAIMS = { none: 0, hasSettings: 1, hasFiles: 2 } as const;

const named = z.object({
  folder: z.string().refine((name) => SITE_NAME.test(name.replace(SITE_FOLDER, ''))),
});
const passedOn = named.extend({ asked: fileRequest });
const claimService: PeerService<z.infer<typeof named>, number> = {
  name: 'site-backup-claim',
  request: named,
  reply: z.int(),
};
const filesService: PeerService<z.infer<typeof passedOn>> = {
  name: 'site-backup-files',
  request: passedOn,
  reply: anyReply,
};

export class OfficeFolders {
  readonly #parts: FolderParts;
  readonly #folders = new Map<string, OfficeFolder>();
  readonly #keepers = new Map<string, PeerId>();

  constructor(parts: FolderParts) {
    this.#parts = parts;
  }

  serve(): void {
    const { mesh, closing } = this.#parts;
    serve(mesh, claimService, ({ folder }) => this.#claim(folder));
    serveStream(mesh, filesService, ({ folder, asked }) => {
      const [writable, readable] = [new PassThrough(), new PassThrough()];
      void answerExchange(writable, readable, asked, (body) =>
        this.here(folder).answer(asked, body, closing),
      );
      return { reply: null, both: Duplex.from({ writable, readable }).on('error', () => undefined) };
    });
  }

  here(name: string): OfficeFolder {
    const { dir, config, localPeer } = this.#parts;
    const isOfSite = name.startsWith(SITE_FOLDER);
    const folder =
      this.#folders.get(name) ??
      new OfficeFolder({
        path: join(config.backupDir ?? dir.path, `backups-${name}`),
        calls: config.backupDir === null ? DIRECT_CALLS : helperCalls(config.backupDir),
        record: join(dir.path, 'backup-folders', name),
        get quotaBytes(): number | null {
          const quotaMiB = isOfSite
            ? (policyOf(localPeer.view()).sites?.quotaMiB ?? 0)
            : config.backupQuotaMiB;
          return quotaMiB === null ? null : quotaMiB * 1024 ** 2;
        },
        keepsReserve: () => isOfSite || config.backupDir === null,
      });
    this.#folders.set(name, folder);
    return folder;
  }

  async answer(folder: string, asked: FileRequest, body: Buffer, signal: AbortSignal): Promise<Buffer> {
    const { localPeer, mesh } = this.#parts;
    const keeper = await this.#keeperOf(folder, signal);
    if (keeper === localPeer.self) return this.here(folder).answer(asked, body, signal);
    const options = { withinMs: ANSWER_MS, signal, host: mesh.nameOf(keeper) };
    const { channel } = await openStream(mesh, keeper, filesService, { folder, asked }, options);
    return exchange(channel, asked, body);
  }

  async #keeperOf(folder: string, signal: AbortSignal): Promise<PeerId> {
    const { localPeer, mesh } = this.#parts;
    const members = [...localPeer.view().members.values()].filter(({ state }) => state === 'member');
    const known = members.find(({ peer }) => peer === this.#keepers.get(folder));
    if (known !== undefined) return known.peer;
    const claims = members.map(async ({ peer, name: host }) => ({
      peer,
      claim: await (peer === localPeer.self
        ? this.#claim(folder)
        : askPeer(mesh, peer, claimService, { folder }, { withinMs: ANSWER_MS, signal, host })),
    }));
    const [best] = (await Promise.allSettled(claims))
      .flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
      .sort((a, b) => b.claim - a.claim || (a.peer < b.peer ? -1 : 1));
    if (best?.claim === CLAIMS.hasFiles) this.#keepers.set(folder, best.peer);
    // A host that has not answered may have the files.
    else await Promise.all(claims);
    return best?.peer ?? localPeer.self;
  }

  async #claim(folder: string): Promise<number> {
    const { backupDir, backupQuotaMiB } = this.#parts.config;
    if (await this.here(folder).isHere()) return CLAIMS.hasFiles;
    return (backupDir ?? backupQuotaMiB) === null ? CLAIMS.none : CLAIMS.hasSettings;
  }
}
