import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, request, toApiError } from './lib/api.ts';
import { session, signIn } from './lib/session.ts';
import { Prose, Title } from './parts/basics.tsx';
import { fieldOf } from './parts/dialog.tsx';
import { Failure, Notice } from './parts/notice.tsx';

const INVALID = new ApiError(
  401,
  'This token is not valid',
  'Check that you copied all of it, or create a new one',
);
const ENDED = new ApiError(401, 'Your token has expired or was revoked', 'Sign in again');

/** @param secret from a link that `kith dashboard` made */
export function SignIn({ secret }: { readonly secret: string | null }): VNode {
  const [error, setError] = useState(session.get().wasRejected ? ENDED : null);
  const fail = (failure: unknown): void => {
    const known = toApiError(failure);
    setError(known.status === 401 ? INVALID : known);
  };
  useEffect(() => {
    if (secret !== null) withLink(secret).catch(fail);
  }, [secret]);
  const submit = (event: Event): void => {
    event.preventDefault();
    withForm(new FormData(event.target as HTMLFormElement)).catch(fail);
  };
  return (
    <main class="sign-in">
      <form class="card stack" onSubmit={submit}>
        <img src="/dashboard/icon.svg" alt="" width={40} height={40} />
        <Title text="Sign in" />
        <p class="muted">
          <Prose text="Run `kith dashboard` for a link, or paste a token from `kith authorizations:create`." />
        </p>
        <Failure error={error} />
        <label>
          Token
          <input name="token" type="password" autocomplete="current-password" required />
        </label>
        <label class="row">
          <input name="keep" type="checkbox" />
          Stay signed in on this device
        </label>
        <button class="primary">Sign in</button>
        {!isSecureContext && (
          <Notice tone="info" message="This connection is not encrypted">
            <p>
              On a shared network, <a href={`https://${location.host}/`}>use HTTPS</a>.
            </p>
          </Notice>
        )}
      </form>
    </main>
  );
}

async function withForm(form: FormData): Promise<void> {
  const token = fieldOf(form, 'token').trim();
  // Other characters cannot go in a header.
  if (!/^[!-~]{1,200}$/.test(token)) throw INVALID;
  await request('GET', '/kith/cluster', { token });
  signIn(token, form.has('keep'));
}

async function withLink(secret: string): Promise<void> {
  try {
    const { body } = await request('POST', `/kith/sign-ins/${encodeURIComponent(secret)}`);
    signIn(body.token, false);
  } finally {
    location.replace('#/');
  }
}
