import type { AddressHolder } from '../../../src/interfaces/address-holder.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { FloatingAddresses } from '../../../src/ledger/addresses/address-types.ts';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import { isHandingOver, standbyPlaces } from '../../../src/peer/floating-part.ts';
import { AddressKeeper } from '../../network/floating/address-keeper.ts';
import { AddressChecker } from '../../network/floating/check-address.ts';
import type { AgentContext } from '../context.ts';

/** Enough for the second standby, if the first fails. */
const HAND_OVER_MS = 4_000;

export type Floating = {
  readonly checker: AddressChecker;
  /** The addresses that the previous agent left on this host. */
  readonly adopt: () => Promise<readonly string[]>;
  /** Lets other hosts take the cluster's addresses before this agent exits. */
  readonly handOver: () => Promise<void>;
};

/** Connects the loop with this host's network. */
export function openFloating(
  context: AgentContext,
  router: RouterHandle,
  addressHolder: AddressHolder,
): Floating {
  const { loop, mesh, own, view, when } = context;
  const log = context.log.child({ component: 'addresses' });
  const checker = new AddressChecker({ addressHolder, router, mesh, log });
  const keeper = new AddressKeeper({
    ...context,
    addressHolder,
    checker,
    standbysOf: (address) => standbyPlaces(loop.state, address),
    report: (address, event) => loop.dispatch({ tag: 'floating', address, event }),
    log,
  });
  loop.perform('holdAddresses', ({ addresses, formerHolders }) => keeper.hold(addresses, formerHolders));
  loop.perform('address', ({ action, address }) => keeper.act(action, address));
  let seen: FloatingAddresses | null = null;
  let isHeldBack = false;
  loop.changes.listen(() => {
    if (view().addresses === seen && isRehearsal(view()) === isHeldBack) return;
    isHeldBack = isRehearsal(view());
    seen = view().addresses;
    own.setFloating([...seen.keys()]);
    // A rehearsal drops the results of surveys, so its end must start new ones.
    keeper.follow(isHeldBack ? [] : [...seen.keys()]);
  });
  own.onChange(() => keeper.surveyAgain('all'));
  void loop.started.then(() => mesh.onConnected(() => keeper.surveyAgain('blocked')));
  return {
    checker,
    adopt: () => keeper.adopt(),
    async handOver() {
      loop.dispatch({ tag: 'yieldAddresses' });
      await when(() => !isHandingOver(loop.state), { withinMs: HAND_OVER_MS });
    },
  };
}
