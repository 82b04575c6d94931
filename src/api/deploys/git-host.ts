import { z } from 'zod';
import type { RepositoryPlace } from '../../lib/names/repository-url.ts';
import { jsonOrNull } from '../../lib/text/json-or-null.ts';

/** The supported git host APIs. `forgejo` also covers Gitea, and `github` covers GitHub Enterprise Server. */
export type GitHostKind = 'github' | 'forgejo' | 'gitlab';

/** A repository's URL in its git host's API. */
export type GitHostApi = { readonly kind: GitHostKind; readonly url: string };

export type GitHostCall = {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
};

/** A status that the git host shows next to a commit and in its pull request. */
export type CommitStatus = {
  readonly commit: string;
  readonly state: 'pending' | 'success' | 'failure';
  /** Distinguishes this status from others on the same commit. */
  readonly context: string;
  readonly description: string;
  readonly link: string;
};

export type PullRequest = {
  readonly number: number;
  readonly branch: string;
  /** Null if the git host has not determined it yet, or the branch was deleted. */
  readonly commit: string | null;
  /** The branch is in another repository. */
  readonly isFork: boolean;
};

const KNOWN: Readonly<Record<string, { readonly kind: GitHostKind; readonly root: string }>> = {
  'github.com': { kind: 'github', root: 'https://api.github.com' },
  'ssh.github.com': { kind: 'github', root: 'https://api.github.com' },
  'gitlab.com': { kind: 'gitlab', root: 'https://gitlab.com/api/v4' },
  'altssh.gitlab.com': { kind: 'gitlab', root: 'https://gitlab.com/api/v4' },
};
/** GitHub's limit. */
const DESCRIPTION_CHARS_MAX = 140;

/** Candidate API URLs for a repository, most likely first. A git URL does not reveal the server's software. */
export function gitHostApis({ via, url, host }: RepositoryPlace): readonly GitHostApi[] {
  const path = pathOf(url)
    .split('/')
    .filter((part) => part !== '');
  const [owner, name] = path.slice(-2);
  if (via === 'git' || owner === undefined || name === undefined) return [];
  const known = KNOWN[host];
  if (known !== undefined) return [apiOf(known.kind, known.root, path)];
  // The SSH port is unrelated to the API's port.
  const origin = via === 'ssh' ? `https://${host.includes(':') ? `[${host}]` : host}` : new URL(url).origin;
  const above = path.slice(0, -2).map((part) => `/${part}`);
  return [
    apiOf('forgejo', `${origin}${above.join('')}/api/v1`, path),
    apiOf('gitlab', `${origin}/api/v4`, path),
    apiOf('github', `${origin}/api/v3`, path),
  ];
}

function pathOf(url: string): string {
  const path = url.includes('://') ? new URL(url).pathname : url.slice(url.indexOf(':') + 1);
  return decodeURIComponent(path)
    .replace(/(?<!\/)\/+$/, '')
    .replace(/\.git$/, '');
}

function apiOf(kind: GitHostKind, root: string, path: readonly string[]): GitHostApi {
  const project =
    kind === 'gitlab'
      ? `projects/${encodeURIComponent(path.join('/'))}`
      : `repos/${path.slice(-2).map(encodeURIComponent).join('/')}`;
  return { kind, url: `${root}/${project}` };
}

/**
 * @see https://docs.github.com/rest/commits/statuses
 * @see https://docs.gitlab.com/api/commits/#set-commit-pipeline-status
 */
export function statusCall(
  { kind, url }: GitHostApi,
  token: string,
  { commit, state, context, description, link }: CommitStatus,
): GitHostCall {
  // GitHub rejects characters of four bytes, such as emoji.
  const plain =
    kind === 'github' ? description.replaceAll(/[\u{10000}-\u{10FFFF}]/gu, '\uFFFD') : description;
  const said = { description: plain.slice(0, DESCRIPTION_CHARS_MAX).toWellFormed(), target_url: link };
  const its =
    kind === 'gitlab'
      ? { state: { pending: 'running', success: 'success', failure: 'failed' }[state], name: context }
      : { state, context };
  return {
    method: 'POST',
    url: `${url}/statuses/${commit}`,
    headers: { ...headersFor(kind, token), 'content-type': 'application/json' },
    body: JSON.stringify({ ...its, ...said }),
  };
}

/** Requests the repository itself. The git host redirects if it was renamed or transferred. */
export function repositoryCall({ kind, url }: GitHostApi, token: string): GitHostCall {
  return { method: 'GET', url, headers: headersFor(kind, token) };
}

/** Matches a repository path below an API root. GitHub and GitLab redirect to the numeric id of a moved repository. */
const PLACE = /\/(?:repos\/[^/]+\/[^/]+|repositories\/[0-9]+|projects\/[^/]+)$/;

/**
 * The repository's new API URL according to a redirect, or null if it has not moved.
 * @param location may instead point to a login page, or from http to https
 */
export function movedApi({ kind, url }: GitHostApi, location: string): GitHostApi | null {
  const pathname = URL.parse(location, url)?.pathname ?? '';
  // Use only the path, so that the token is never sent to another server.
  const there = new URL(url);
  there.pathname = pathname;
  return PLACE.test(pathname) && there.href !== url ? { kind, url: there.href } : null;
}

/** Pull requests per page. This is Forgejo's maximum, which a server may configure lower. */
export const REQUESTS_A_PAGE = 50;

/** A page of the open pull requests, the newest first. */
export function requestsCall({ kind, url }: GitHostApi, token: string, page: number): GitHostCall {
  const query = {
    github: `pulls?state=open&per_page=${REQUESTS_A_PAGE}`,
    forgejo: `pulls?state=open&limit=${REQUESTS_A_PAGE}`,
    gitlab: `merge_requests?state=opened&per_page=${REQUESTS_A_PAGE}`,
  }[kind];
  return { method: 'GET', url: `${url}/${query}&page=${page}`, headers: headersFor(kind, token) };
}

const repository = z.object({ full_name: z.string() }).nullish();
const request = z.union([
  z
    .object({
      number: z.int(),
      head: z.object({ ref: z.string(), sha: z.string(), repo: repository }),
      base: z.object({ repo: repository }),
    })
    .transform(({ number, head, base }) => ({
      number,
      branch: head.ref,
      commit: head.sha,
      // `repo` is missing if the fork was deleted.
      isFork: head.repo == null || head.repo.full_name !== base.repo?.full_name,
    })),
  z
    .object({
      iid: z.int(),
      source_branch: z.string(),
      // Null for the first few seconds, and if the branch was deleted.
      sha: z.string().nullable(),
      source_project_id: z.int().nullish(),
      target_project_id: z.int(),
    })
    .transform((its) => ({
      number: its.iid,
      branch: its.source_branch,
      commit: its.sha,
      isFork: its.source_project_id !== its.target_project_id,
    })),
]);

/** Parses a page of pull requests. Throws if the body is anything else. */
export function readRequests(body: string): readonly PullRequest[] {
  const read = z.array(request).safeParse(jsonOrNull(body));
  if (read.success) return read.data;
  throw new Error("The git host's response is not a list of pull requests");
}

function headersFor(kind: GitHostKind, token: string): Readonly<Record<string, string>> {
  const accept = kind === 'github' ? 'application/vnd.github+json' : 'application/json';
  return kind === 'gitlab' ? { accept, 'private-token': token } : { accept, authorization: `token ${token}` };
}

/** Whether a status means that the repository is not at this API URL, so that another is worth trying. */
export function isElsewhere(status: number): boolean {
  return mayHaveMoved(status) || status === 404 || status === 410;
}

/** GitLab redirects only GET requests, and responds to others with 405. */
export function mayHaveMoved(status: number): boolean {
  return (status >= 300 && status < 400) || status === 405;
}

/** GitLab responds with 409 while another app sets its status on the commit. GitHub's rate limits may use 403. */
export function isTemporary(status: number, body: string): boolean {
  return status === 409 || status === 429 || status >= 500 || (status === 403 && /rate limit/i.test(body));
}

/** Whether GitLab rejected a commit status because it is already set. */
export function isKnownStatus(status: number, body: string): boolean {
  return status === 400 && body.includes('Cannot transition status');
}
