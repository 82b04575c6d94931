import { DEFAULT_STACK } from '../stacks.ts';
import { uuidOf } from '../lib/names/uuids.ts';
import { isoTime } from '../lib/text/iso-time.ts';

/** The default stack, under the name that classic buildpacks expect. */
export const STACK_NAME = DEFAULT_STACK.name;
export const REGION_NAME = 'here';
const HEROKU_REGIONS =
  'us eu dublin frankfurt london montreal mumbai oregon singapore sydney tokyo virginia'.split(' ');

/** The default name of the Docker image that dynos run on. `scripts/stack` builds it. */
export const STACK_IMAGE = DEFAULT_STACK.image;

export type NamedResource = { readonly id: string; readonly name: string };

export type StackResource = ReturnType<typeof stackResource>;

export type RegionResource = ReturnType<typeof regionResource>;

export function stackRef(name: string): NamedResource {
  return { id: uuidOf('stack', name), name };
}

export function regionRef(name: string = REGION_NAME): NamedResource {
  return { id: uuidOf('region', name), name };
}

/** Each of Heroku's regions stands for the cluster's only one. */
export function findRegion(idOrName: string): NamedResource | undefined {
  return [REGION_NAME, ...HEROKU_REGIONS]
    .map((name) => regionRef(name))
    .find(({ id, name }) => id === idOrName || name === idOrName);
}

export function stackResource(name: string, defaultName: string) {
  return {
    ...stackRef(name),
    default: name === defaultName,
    state: 'public',
    created_at: isoTime(0),
    updated_at: isoTime(0),
  };
}

/** A cluster is a single region, regardless of where its hosts are. */
export function regionResource(clusterName: string) {
  return {
    ...regionRef(),
    country: 'Here',
    description: clusterName,
    locale: 'Your own hosts',
    private_capable: false,
    provider: { name: 'kith', region: clusterName },
    created_at: isoTime(0),
    updated_at: isoTime(0),
  };
}
