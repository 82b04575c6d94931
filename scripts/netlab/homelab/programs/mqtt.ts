import { ADDRESS, mustHold, type Program } from '../home.ts';

export const mqtt: Program = {
  about: 'Mosquitto keeps messages, and hears a second service on an unlisted port',
  programs: ['mosquitto', 'mosquitto_pub'],
  keeper: 'mqtt-broker',
  async use(home, marks) {
    const read = (topic: string): Promise<string> =>
      home.run('mosquitto_sub', '-h', ADDRESS, '-t', topic, '-C', '1', '-W', '10');
    await home.run('mosquitto_pub', '-h', ADDRESS, '-t', marks.at(-1) ?? '', '-m', 'kept', '-q', '1', '-r');
    for (const mark of marks) mustHold(await read(mark), 'kept');
    mustHold(await read('sensors'), 'kitchen');
  },
};
