import { z } from 'zod';

const word = z.string().max(1_024);
const mount = { path: word, readonly: z.boolean() };

/** The parts of NVIDIA's driver that a container can ask for. */
export const GPU_CAPABILITIES = ['compute', 'compat32', 'graphics', 'utility', 'video', 'display'] as const;

/** The stored form, which the API uses too. */
export const privilege = z.discriminatedUnion('kind', [
  /** Without the prefix `CAP_`. */
  z.object({ kind: z.literal('capability'), name: word }),
  z.object({ kind: z.literal('sysctl'), name: word, value: word }),
  z.object({ kind: z.literal('privileged') }),
  /** Such as `seccomp=unconfined`. */
  z.object({ kind: z.literal('security_opt'), option: word }),
  z.object({ kind: z.literal('host_namespace'), name: z.enum(['pid', 'ipc', 'uts', 'cgroup']) }),
  /** A part of the system that every host has, such as `/proc` or the Docker socket. */
  z.object({ kind: z.literal('system_path'), source: word, ...mount }),
  /** `all`, a count, or `device=` and ids. */
  z.object({
    kind: z.literal('gpus'),
    which: word,
    capabilities: z.array(z.enum(GPU_CAPABILITIES)).exactOptional(),
  }),
  z.object({ kind: z.literal('host_network') }),
  /** Connects to the host's own programs, from the dyno's own network. */
  z.object({ kind: z.literal('host_ports') }),
  /** Shares the network of another process type's dyno. `app` is an id. */
  z.object({ kind: z.literal('network_of'), app: word, type: word }),
  z.object({ kind: z.literal('folder'), name: word, ...mount }),
]);

/** Something beyond a dyno's own container, which only an admin can grant. */
export type Privilege = Readonly<z.infer<typeof privilege>>;
export type PrivilegeOf<Kind extends Privilege['kind']> = Extract<Privilege, { kind: Kind }>;

/** The paths in the container at which privileges mount something. */
export function grantedPaths(
  holder: { readonly privileges?: readonly Privilege[] } | null | undefined,
): readonly string[] {
  return (holder?.privileges ?? []).flatMap((each) => ('path' in each ? each.path : []));
}

export function privilegesOf<Kind extends Privilege['kind']>(
  holder: { readonly privileges?: readonly Privilege[] } | null | undefined,
  kind: Kind,
): readonly PrivilegeOf<Kind>[] {
  return (holder?.privileges ?? []).filter((each): each is PrivilegeOf<Kind> => each.kind === kind);
}
