import { readAtMost, send } from '../../../outside/send.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import {
  gitHostApis,
  isElsewhere,
  isKnownStatus,
  isTemporary,
  mayHaveMoved,
  movedApi,
  readRequests,
  repositoryCall,
  requestsCall,
  REQUESTS_A_PAGE,
  statusCall,
} from '../../../src/api/deploys/git-host.ts';
import type {
  CommitStatus,
  GitHostApi,
  GitHostCall,
  PullRequest,
} from '../../../src/api/deploys/git-host.ts';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';

const ANSWER_MS = 20_000;
const PAGES_MAX = 10;
const ANSWER_BYTES_MAX = 8 * 1024 * 1024;

type Answer = {
  readonly status: number;
  readonly body: string;
  /** The redirect target. */
  readonly location: string | null;
  /** Whether the Link header names a next page (RFC 8288). */
  readonly hasNext: boolean;
};

/** Client for the GitHub, Forgejo and GitLab APIs. Connects only to addresses that the URL rules allow. */
export class GitHostClient {
  readonly #rules: () => UrlRules;

  constructor(rules: () => UrlRules) {
    this.#rules = rules;
  }

  /**
   * Sets a commit status.
   * @throws PlatformError `unavailable` if the git host is unreachable or temporarily failing
   * @throws Error if it rejects the request or has no supported API
   */
  async tell(repository: string, token: string, said: CommitStatus, signal: AbortSignal): Promise<void> {
    await this.#ask(repository, token, (api) => statusCall(api, token, said), signal);
  }

  /** All open pull requests. @throws as `tell` does */
  async openRequests(
    repository: string,
    token: string,
    signal: AbortSignal,
  ): Promise<readonly PullRequest[]> {
    const found: PullRequest[] = [];
    for (let page = 1; page <= PAGES_MAX; page += 1) {
      const call = (api: GitHostApi): GitHostCall => requestsCall(api, token, page);
      const { body, hasNext } = await this.#ask(repository, token, call, signal);
      const some = readRequests(body);
      found.push(...some);
      if (!hasNext && some.length < REQUESTS_A_PAGE) return found;
    }
    throw new Error(`The repository has more than ${found.length} open pull requests`);
  }

  async #ask(
    repository: string,
    token: string,
    call: (api: GitHostApi) => GitHostCall,
    signal: AbortSignal,
  ): Promise<Answer> {
    for (const api of gitHostApis(parseRepositoryUrl(repository))) {
      const first = await this.#send(call(api), signal);
      const moved = mayHaveMoved(first.status) ? await this.#findMoved(api, token, signal) : null;
      const answer = moved === null ? first : await this.#send(call(moved), signal);
      const { status, body } = answer;
      if ((status >= 200 && status < 300) || isKnownStatus(status, body)) return answer;
      if (isTemporary(status, body)) throw new PlatformError('unavailable', refusalOf(status, body));
      if (!isElsewhere(status)) throw new Error(refusalOf(status, body));
    }
    throw new Error(
      'No GitHub, Forgejo or GitLab API was found for the repository, or the token cannot access it',
    );
  }

  async #findMoved(api: GitHostApi, token: string, signal: AbortSignal): Promise<GitHostApi | null> {
    const { location } = await this.#send(repositoryCall(api, token), signal);
    return location === null ? null : movedApi(api, location);
  }

  async #send({ method, url, headers, body: sent = '' }: GitHostCall, signal: AbortSignal): Promise<Answer> {
    const within = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
    const asked = { rules: this.#rules(), method, headers, body: sent, signal: within };
    try {
      const { status, body } = await send(new URL(url), asked);
      const bytes = await readAtMost(body, ANSWER_BYTES_MAX);
      if (bytes === null) throw new Error("The git host's response is too large");
      return {
        status,
        body: bytes.toString('utf8'),
        location: body.headers.location ?? null,
        hasNext: /\brel="?next\b/i.test(String(body.headers['link'] ?? '')),
      };
    } catch (cause) {
      if (cause instanceof PlatformError || signal.aborted) throw cause;
      throw new PlatformError('unavailable', `The git host did not respond: ${messageOf(cause)}`, {
        cause,
      });
    }
  }
}

function refusalOf(status: number, body: string): string {
  const said = /"(?:message|error)"\s*:\s*"([^"]{1,300})"/.exec(body)?.[1];
  const answer = said === undefined ? `status ${status}` : `status ${status}: ${said}`;
  return (status === 401 || status === 403) && !isTemporary(status, body)
    ? `The git host refused the token (${answer}). The token needs permission to write commit statuses and read pull requests`
    : `The git host responded with ${answer}`;
}
