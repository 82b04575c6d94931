import { CONTAINER_STACK, DEFAULT_STACK, findStack, NEWEST_STACK } from '../../../../../src/stacks.ts';
import type { Move, StackChoice, Step } from '../move.ts';

/** Only `--stack` changes the stack of an app that an earlier run created. */
export async function chooseStack({
  context: { api },
  app,
  state,
  options,
}: Pick<Move, 'context' | 'app' | 'state' | 'options'>): Promise<StackChoice> {
  const cluster = await api.get('/kith/stacks');
  if (!state.isNew) {
    const here = findStack((await api.get(state.path)).build_stack.name);
    const spec = options.stack ?? here ?? DEFAULT_STACK;
    return { spec, isChange: here !== undefined && spec !== here, cluster };
  }
  const kept = app.hasKithStack === true ? findStack(app.stack) : undefined;
  const best = cluster.on_all_hosts.includes(NEWEST_STACK.name) ? NEWEST_STACK : DEFAULT_STACK;
  return { spec: options.stack ?? kept ?? best, isChange: false, cluster };
}

/** The `stack` field of the request that creates the app. Without one, its first build decides. */
export function firstStack({ app, options, stack: { spec } }: Move): string | undefined {
  if (app.stack === CONTAINER_STACK) return undefined;
  return spec !== DEFAULT_STACK || options.stack !== undefined || app.hasKithStack === true
    ? spec.name
    : undefined;
}

/** Whether the user has chosen the stack, in this run or an earlier one. */
export function isChosenHere({ options, state }: Move): boolean {
  return options.stack !== undefined || 'stack' in state.progress.marks;
}

export function stackSteps({ context: { api }, state, stack: { spec, isChange } }: Move): readonly Step[] {
  if (!isChange) return [];
  return [
    {
      title: `Set the stack to ${spec.name}`,
      async run() {
        // Saved first, so that the run after an interruption still deploys the code again.
        state.mark({ code: null, stack: spec.name });
        await state.save();
        await api.patch(state.path, { build_stack: spec.name });
      },
    },
  ];
}
