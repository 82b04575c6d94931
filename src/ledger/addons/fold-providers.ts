import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Provider, ProviderBody } from './provider-types.ts';

/** Add-on providers: one register per id. Null marks a removed provider. */
export type ProvidersState = ReadonlyMap<
  string,
  Register<Extract<ProviderBody, { readonly kind: 'provider.set' }> | null>
>;

export function applyProvider(state: ProvidersState, op: FoldOp, body: ProviderBody): ProvidersState {
  const value = body.kind === 'provider.set' ? body : null;
  return new Map(state).set(body.provider, writtenBy(op, state.get(body.provider), value));
}

export function toProviders(state: ProvidersState): ReadonlyMap<string, Provider> {
  const shown = new Map<string, Provider>();
  for (const [id, [latest]] of state) {
    if (latest === undefined || latest.value === null) continue;
    const { manifest, settings } = latest.value;
    shown.set(id, { id, manifest, settings, setAt: latest.hlc.ms });
  }
  return shown;
}
