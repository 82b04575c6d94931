/*
 * The dashboard is a client of the API, with the rights of its token. `lib/` talks to the peer, `parts/` holds shared
 * components, and the other folders hold the pages that `pages.ts` and `app/tabs.ts` list. It may import those modules
 * of `src/` that need nothing from Node.
 */
import { options, render, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import { inWrittenOrder } from '../src/lib/text/visible-text.ts';
import { useRoute } from './lib/route.ts';
import { readSaved, save } from './lib/saved.ts';
import { isAskingTabs, session, shareSession } from './lib/session.ts';
import { revoke } from './lib/sign-out.ts';
import { useStore } from './lib/store.ts';
import { lazy } from './parts/lazy.tsx';
import { Shell } from './shell.tsx';
import { SignIn } from './sign-in.tsx';

const Welcome = lazy(async () => (await import('./people/welcome.tsx')).Welcome);
const FirstVisit = lazy(async () => (await import('./people/first-visit.tsx')).FirstVisit);
const OfferHttps = lazy(async () => (await import('./people/offer-https.tsx')).OfferHttps);

const PLAIN_KEY = 'kith-plain-http';

function Dashboard(): VNode {
  const { token } = useStore(session);
  const isAsking = useStore(isAskingTabs);
  const route = useRoute();
  const [isPlainChosen, setPlainChosen] = useState(readSaved('localStorage', PLAIN_KEY) !== null);
  function choosePlain(): void {
    save('localStorage', PLAIN_KEY, 'yes');
    setPlainChosen(true);
  }
  if (!isSecureContext && !isPlainChosen) return <OfferHttps onPlain={choosePlain} />;
  if (route.page === 'sign-in') return <SignIn secret={route.name} />;
  if (route.page === 'welcome') return <Welcome route={route} />;
  if (token === null && isAsking) return <p class="splash">Loading Kith…</p>;
  if (token !== null && route.page === 'first-visit') return <FirstVisit />;
  return token === null ? <SignIn secret={null} /> : <Shell key={token} route={route} />;
}

// U+202E and its kin can make a command or name read as another. Every text of the page passes here, as a node's props.
options.vnode = (node: { props: unknown }): void => {
  if (typeof node.props === 'string') node.props = inWrittenOrder(node.props);
};

shareSession((token) => void revoke(token));
document.body.replaceChildren();
render(<Dashboard />, document.body);
