import type { ContainerFiles } from '../../../../../src/api/dynos/container.ts';
import type { ContainerChange } from '../../../../../src/api/endpoints/containers.ts';
import type { CheckFields } from '../../../../../src/ledger/health-checks/check-fields.ts';
import type { ConfigVars } from '../../config-vars.ts';
import type { Field } from '../file/field.ts';
import type { Project } from '../file/project.ts';
import type { Privilege } from '../../../../../src/ledger/containers/privileges.ts';
import type { PortRange } from '../../../../../src/ledger/published-ports/published-types.ts';
import type { GitSource } from './git-source.ts';
import type { HostAccess } from '../../../../../src/ledger/ways/equals-root.ts';
import type { KithFields } from '../../../../../src/deploys/setups/kith-fields.ts';

/** What a note means, for code that judges a plan. */
export type NoteKind =
  /** `path`: where `x-kith.folders` could mount the host's folder instead. */
  | { readonly tag: 'copied'; readonly path?: string }
  /** A key that Kith does not know or use. */
  | { readonly tag: 'unread'; readonly value: Field['value'] }
  /** `served`: the port works, at another address than under Compose. */
  | { readonly tag: 'served' | 'tmpfs' | 'harmless' };

/** A part of the file that Kith ignores or handles differently. A blocking one stops `compose:up`. */
export type Note = {
  readonly at: string;
  readonly text: string;
  readonly blocks: boolean;
  readonly kind?: NoteKind;
};

/** Something that a service asks for, and that needs an admin's consent. */
export type Wish = {
  readonly service: string;
  /** The word for it in `--allow`. */
  readonly kind: 'ports' | 'folders' | 'network' | 'privileges';
  /** The same in every run, and different if the service wants more: `port 53/udp`. */
  readonly key: string;
  /** Continues "The service wants to". */
  readonly text: string;
  readonly equalsRoot: boolean;
  /** A folder that only its absolute path asks for, and not `x-kith.folders`. */
  readonly mayBeVolume?: boolean;
  /** The hosts' ports, for the kind `ports`. */
  readonly range?: PortRange;
  /** What the wish becomes. An earlier consent then lasts only while the app has this privilege. */
  readonly privilege?: HostAccess;
};

/** A privilege describes itself, so only other wishes need a text. */
type Asked = Omit<Wish, 'equalsRoot' | 'text'> & ({ readonly privilege: HostAccess } | Pick<Wish, 'text'>);

export const CONDITIONS = ['service_started', 'service_healthy', 'service_completed_successfully'] as const;

export type Dependency = {
  readonly service: string;
  readonly condition: (typeof CONDITIONS)[number];
  readonly isRequired: boolean;
};

export type VolumePlan = {
  readonly name: string;
  readonly path: string;
  /** The local folder whose files a new volume starts with. */
  readonly seed: string | null;
  /** A folder's absolute path, Compose's name of a volume, or a made-up one for an anonymous volume. */
  readonly source: string;
  /** The source in a form that survives a move of the project, such as `./data`. */
  readonly key: string;
  readonly isReadOnly: boolean;
};

/** A named volume or folder, which several services may mount. */
export type Store = Pick<VolumePlan, 'key' | 'name' | 'source' | 'seed'> & {
  readonly uses: readonly (Pick<VolumePlan, 'path' | 'isReadOnly'> & { readonly service: string })[];
  readonly isWritten: boolean;
  /** It starts as a copy of a folder that this run lacks. */
  readonly lacksSeed?: true;
  /** The stores directly inside this one, with their relative paths. */
  readonly inner: readonly { readonly key: string; readonly at: string }[];
};

/** `hasUrl`: the router serves the port too. Without `allow`, the port follows the app's rules. */
export type PublishedPlan = PortRange & {
  readonly inside: number;
  readonly hasUrl: boolean;
  readonly allow?: string;
};

export type BuildSource = {
  readonly tag: 'build';
  readonly context: string;
  /** The Dockerfile's text, up to the end of the target stage. */
  readonly dockerfile: string;
  readonly dockerignore: string;
  readonly args: ConfigVars;
};

export type Source =
  | { readonly tag: 'image'; readonly image: string; readonly pullsAlways: boolean }
  /** An earlier run has built it from files that this run lacks. */
  | { readonly tag: 'built'; readonly isOutdated: boolean }
  | BuildSource
  | GitSource;

export type ServicePlan = {
  readonly service: string;
  readonly app: string;
  readonly type: 'web' | 'worker';
  /** Runs to completion in a one-off dyno. */
  readonly runsOnce: boolean;
  /** Compose would not restart it after it exits with status 0. */
  readonly mayEnd: boolean;
  readonly source: Source;
  readonly hasPlatform?: true;
  /** Null keeps the image's command. */
  readonly command: readonly string[] | null;
  readonly config: ConfigVars;
  readonly settings: Omit<ContainerChange, 'files' | 'root' | 'privileges'>;
  /** The file sets `boot_timeout`. */
  readonly hasBootLimit?: true;
  /** Those with consent. `network_of` names a service here, because its app may not exist yet. */
  readonly privileges: readonly Privilege[];
  readonly mayBeRoot: boolean;
  readonly files: ContainerFiles;
  readonly volumes: readonly VolumePlan[];
  /** Paths whose files need not last, even if the image declares them as volumes. */
  readonly tmpfs: readonly string[];
  readonly names: readonly string[];
  /** As Docker would name them. */
  readonly networks: readonly string[];
  readonly ports: readonly number[];
  /** Those with consent. */
  readonly published: readonly PublishedPlan[];
  /** Routing rules. */
  readonly rules: Readonly<Record<string, string>>;
  /** Routing rules that only a new app gets. From then on they are its owner's. */
  readonly firstRules?: Readonly<Record<string, string>>;
  readonly check: (CheckFields & { readonly enabled?: false }) | null;
  /** The fields whose words refer to the config vars in `args`. Null if no variable is filled into them. */
  readonly sealed:
    | (Pick<ServicePlan, 'command' | 'settings' | 'check'> & { readonly args: ConfigVars })
    | null;
  /** Null if the file does not say, which leaves the choice to `ps:scale`. */
  readonly quantity: number | null;
  readonly size: string | null;
  readonly peer: string | null;
  readonly devices: readonly string[];
  /** It wants further devices, which have no consent. */
  readonly lacksDevices?: boolean;
  readonly needs: readonly Dependency[];
  /** The fields that `x-kith` shares with app.json. */
  readonly setup?: KithFields;
  /** A worker of a copy. Only `ps:scale` starts it. */
  readonly isPaused?: true;
};

/** Each service comes after those that it depends on. */
export type Plan = {
  readonly project: string;
  readonly services: readonly ServicePlan[];
  /** Also those of active services that are not selected. */
  readonly stores: readonly Store[];
  /** The names of all services in the file. */
  readonly declared: readonly string[];
  readonly notes: readonly Note[];
  /** With or without consent. */
  readonly wishes: readonly Wish[];
  readonly granted: readonly Wish[];
  /** Those that the user has refused in this run. */
  readonly declined?: readonly Wish[];
  readonly deployed: Deployed;
  /** Present if `apps:copy` made the project. */
  readonly copy?: { readonly isolated: boolean };
};

/** What a service keeps from earlier runs, unless its file names another choice. */
export type DeployedService = {
  /** The paths in the container at which a volume stands for a folder. */
  readonly volumePaths: readonly string[];
  /** The keys of the mounted volumes that its app owns. */
  readonly volumeKeys: readonly string[];
  /** The paths in the container that have a host folder. */
  readonly folderPaths: readonly string[];
  readonly webPort: number | null;
  /** Ports that no guess may give a URL, except for `webPort`. */
  readonly plainPorts: readonly number[];
};

/** By service. */
export type Deployed = ReadonlyMap<string, DeployedService>;

export type Planning = {
  readonly project: Project;
  readonly root: Field;
  /** See `findBuilders`. */
  readonly builders: ReadonlyMap<string, Field>;
  readonly deployed: Deployed;
  /** Records the wish, and returns whether it has consent. `others` are privileges that the service also wants. */
  readonly ask: (wish: Asked, others?: readonly Privilege[]) => boolean;
  readonly note: (field: Pick<Field, 'at'>, text: string, kind?: NoteKind) => void;
  readonly block: (field: Pick<Field, 'at'>, text: string) => void;
};
