import type { VNode } from 'preact';
import { isAtLocalName } from '../network/local-origin.ts';
import { Title } from '../parts/basics.tsx';

/** Comes before any password or token. The agent cannot redirect this browser, because HTTPS may not work on its way. */
export function OfferHttps({ onPlain }: { readonly onPlain: () => void }): VNode {
  return (
    <main class="sign-in">
      <div class="card stack">
        <img src="/dashboard/icon.svg" alt="" width={40} height={40} />
        <Title text="Sign in over HTTPS" />
        <p>This connection is not encrypted, so others on the network could read your password.</p>
        <a class="button primary" href={`https://${location.host}/${location.hash}`}>
          Continue over HTTPS
        </a>
        <p>
          If your browser warns, <a href={isAtLocalName() ? '/trust/local' : '/trust'}>trust the cluster</a>.
          If a proxy in front of Kith has no HTTPS, use a host's own address.
        </p>
        <button type="button" onClick={onPlain}>
          Continue without encryption
        </button>
      </div>
    </main>
  );
}
