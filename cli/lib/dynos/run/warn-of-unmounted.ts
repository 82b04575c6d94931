import type { TypeMounts } from '../../../../src/api/dynos/type-mounts.ts';
import type { Context } from '../../line/context.ts';

/** A command can write to the path of a volume that it lacks, and succeed. */
export function warnOfUnmounted({ screen }: Context, unmounted: readonly TypeMounts[] = []): void {
  for (const { type, paths } of unmounted)
    screen.warn(
      `No volume is mounted at ${paths.join(' or ')}, so files written there are lost when the command ends. ` +
        `To get the volumes of ${type}, add --type ${type} --skip-entrypoint`,
    );
}
