import type { ManualLink } from '../../src/lib/text/manual-links.ts';
import { Store, useStore } from './store.ts';

/** `#/apps/blog/logs`. Routes are in the fragment, because the paths belong to the API. */
export type Route = { readonly page: string; readonly name: string; readonly tab: string };

const fragment = new Store(location.hash);
addEventListener('hashchange', () => fragment.set(location.hash));

export function useRoute(): Route {
  const [, page = '', name = '', tab = ''] = useStore(fragment).split('/');
  return { page, name, tab };
}

/** `#/manual/docs/README.md/ANCHOR` */
export function useManualRoute(): ManualLink {
  const [, path = '', anchor = ''] = /^#\/manual\/(.+?\.md)(?:\/(.*))?$/.exec(useStore(fragment)) ?? [];
  return { path, anchor };
}

export const manualLink = (path: string, anchor = ''): string =>
  `#/manual/${path}${anchor === '' ? '' : `/${anchor}`}`;

export const appLink = (name: string, tab = ''): string => `#/apps/${name}${tab === '' ? '' : `/${tab}`}`;

/** Uses the id, because two hosts can have the same name. */
export const hostLink = ({ id }: { readonly id: string }): string => `#/hosts/${id}`;

/** The page Hosts, scrolled to the steps that finish an upgrade. */
export const STEPS_LINK = '#/hosts//upgrade';

export const projectLink = (name: string, tab = ''): string =>
  `#/projects/${name}${tab === '' ? '' : `/${tab}`}`;
