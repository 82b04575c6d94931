import type { AppId } from '../../../src/ids.ts';
import type { Repository } from '../../../src/ledger/repositories/repository-types.ts';
import { DEPLOY_KEY, REPOSITORY_TOKEN, urlWithToken } from '../../../src/api/deploys/repository.ts';
import { openUrl } from '../../../src/lib/names/secret-url.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Remote } from '../../../src/interfaces/repositories.ts';

/** The decrypted token for the git host's API, or null if there is none. */
export function tokenOf(
  localPeer: Pick<LocalPeer, 'open'>,
  app: AppId,
  { token }: Pick<Repository, 'token'>,
): string | null {
  return token === null ? null : localPeer.open(app, REPOSITORY_TOKEN, token);
}

/** The repository's URL and keys, decrypted for git. */
export function remoteOf(localPeer: Pick<LocalPeer, 'open'>, app: AppId, repository: Repository): Remote {
  const { url, deployKey, hostKeys } = repository;
  const token = tokenOf(localPeer, app, repository);
  const clear = openUrl(url, (sealed) => localPeer.open(app, REPOSITORY_TOKEN, sealed));
  return {
    url: token === null ? clear : urlWithToken(clear, token),
    deployKey: deployKey === null ? null : localPeer.open(app, DEPLOY_KEY, deployKey.private),
    hostKeys,
  };
}
