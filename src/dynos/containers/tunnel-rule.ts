/** When a sidecar needs its lender's route to the internet to use a tunnel. */
export type TunnelRule = 'never' | 'at-start' | 'always';

export type TunnelFacts = {
  /** The sidecar's `tunnel` setting. */
  readonly setting: boolean | undefined;
  /** The lender has a health check, which restarts it if its tunnel stays down. */
  readonly isChecked: boolean;
  readonly managesNetwork: boolean;
  /** The lender's variables, as `NAME=value`. */
  readonly env: readonly string[];
};

export function tunnelRule({ setting, isChecked, managesNetwork, env }: TunnelFacts): TunnelRule {
  // A health check may pass before the tunnel exists.
  const isVpnClient = managesNetwork && (!isChecked || !isPlainTailscale(env));
  if (!(setting ?? isVpnClient)) return 'never';
  return isChecked ? 'at-start' : 'always';
}

/** Without an exit node, Tailscale leaves the route to the internet alone. */
function isPlainTailscale(env: readonly string[]): boolean {
  return (
    env.some((pair) => /^TS_(AUTH_?KEY|STATE_DIR)=/.test(pair)) &&
    !env.some((pair) => /[\s=]--?exit-node[\s=]/.test(pair))
  );
}
