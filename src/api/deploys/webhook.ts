import { createHmac, timingSafeEqual } from 'node:crypto';
import { jsonOrNull } from '../../lib/text/json-or-null.ts';

/** The parts of a git host's webhook event that Kith uses. */
export type GitHostEvent =
  | {
      readonly tag: 'push';
      readonly branch: string;
      /** Null if the branch was deleted. */
      readonly commit: string | null;
      readonly isDefault: boolean;
    }
  /** A pull request was opened, closed or updated. */
  | { readonly tag: 'request' }
  /** An irrelevant event, such as the initial ping. */
  | { readonly tag: 'other' }
  /** An unspecified change, reported by a custom hook with an empty body. */
  | { readonly tag: 'news' };

type Fields = Readonly<Record<string, unknown>>;
type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Forgejo and Gitea also send GitHub's header. One valid signature is enough. */
const SIGNATURES = ['x-hub-signature-256', 'x-forgejo-signature', 'x-gitea-signature', 'x-gogs-signature'];
const GONE = /^0+$/;

/**
 * Whether the sender knows the webhook secret. GitHub, Forgejo, Gitea and Gogs sign the body with it; GitLab sends it
 * in a header.
 * @see https://docs.github.com/webhooks/securing
 * @see https://forgejo.org/docs/latest/user/webhooks
 */
export function isFromGitHost(headers: Headers, body: Uint8Array, secret: string): boolean {
  const isSigned = (signed: Uint8Array | string): boolean => {
    const expected = createHmac('sha256', secret).update(signed).digest('hex');
    return SIGNATURES.some((name) => isSame(textOf(headers[name]).replace(/^sha256=/, ''), expected));
  };
  if (isSame(textOf(headers['x-gitlab-token']), secret) || isSigned(body)) return true;
  // For a form, GitHub signs the raw body, while Forgejo and Gitea sign the JSON inside it.
  const payload = payloadOf(Buffer.from(body).toString('utf8'));
  return payload !== null && isSigned(payload);
}

/** Parses a JSON or form-encoded webhook body. Never throws. */
export function readEvent(body: string): GitHostEvent {
  if (body.trim() === '') return { tag: 'news' };
  const event = jsonOrNull(payloadOf(body) ?? body);
  if (!isRecord(event)) return { tag: 'other' };
  const { ref, after, repository, project } = event;
  if (Object.keys(event).length === 0) return { tag: 'news' };
  if (isRequest(event)) return { tag: 'request' };
  if (typeof ref !== 'string' || typeof after !== 'string' || !ref.startsWith('refs/heads/')) {
    return { tag: 'other' };
  }
  const branch = ref.slice('refs/heads/'.length);
  // GitLab puts the default branch in `project`, not in `repository`.
  const main = field(project, 'default_branch') ?? field(repository, 'default_branch');
  return {
    tag: 'push',
    branch,
    commit: GONE.test(after) || !/^[0-9a-f]{40,64}$/.test(after) ? null : after,
    isDefault: main === undefined || main === branch,
  };
}

/** GitHub, Forgejo and GitLab each use different action names. */
const REQUEST_ACTIONS = new Set(
  'opened open reopened reopen synchronize synchronized update closed close merge'.split(' '),
);

function isRequest({
  action,
  pull_request: request,
  object_attributes: its,
  object_kind: kind,
}: Fields): boolean {
  const what = kind === 'merge_request' ? field(its, 'action') : isRecord(request) ? action : undefined;
  return typeof what === 'string' && REQUEST_ACTIONS.has(what);
}

/** Extracts the JSON from a form-encoded body. Returns null for other bodies. */
function payloadOf(body: string): string | null {
  return body.startsWith('payload=') ? new URLSearchParams(body).get('payload') : null;
}

function field(value: unknown, name: string): unknown {
  return isRecord(value) ? value[name] : undefined;
}

function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function textOf(header: Headers[string]): string {
  return typeof header === 'string' ? header : '';
}

function isSame(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
