import { ADDRESS, mustHold, type Program } from '../home.ts';

export const dns: Program = {
  about: 'dnsmasq answers over UDP and TCP',
  programs: ['dnsmasq'],
  async use(home) {
    for (const way of ['+notcp', '+tcp'])
      mustHold(
        await home.run('dig', `@${ADDRESS}`, way, '+short', '+time=2', '+tries=1', 'lab.test'),
        '192.0.2.7',
      );
  },
};
