import { nft } from '../run.ts';
import { natRemoval } from './nat-rules.ts';

/**
 * Replaces the ports that other computers cannot reach, except through a published port's forward. The rules have no
 * lease, because dynos outlive both the agent and the helper.
 */
export async function setClosedPorts(id: string, ports: readonly number[]): Promise<null> {
  const table = `kith_closed_${id}`;
  const rules = `table inet ${table} {
    chain arriving {
      type filter hook input priority -10
      iif lo accept
      ct status dnat accept
      meta l4proto { tcp, udp } th dport { ${ports.join(', ')} } drop
    }
  }\n`;
  await nft(natRemoval(table) + (ports.length > 0 ? rules : ''));
  return null;
}
