import { engineOfOlderUpload } from '../../../ledger/addons/older-uploads.ts';

/** The versions up to Kith 0.10.0, which have no stamp. This list never grows. */
const UNSTAMPED = `
  aec713ac6084 d82b8983dfaa 37a213e26a2b d53bc43dc7c9 defe67a52801 d768cb6a85f5 ee5915399f3e 2033dabd59e9
  6714d5f63aa7 ecab53e08187 eaee879c8182 ffdda433dc2b 1d76220d77e3 8c7a76cbd831 9aade6cd51eb f999ec67ab77
  1ad903d7c28f cce519435c35 7c7cddbd495d c4acb1eb1548 415694652ae1 c0ac18e4eacb b17d375ea196 81ce3f55a803
  6c2c39095d91 d44986dda508 cf523238bd14 e8d05e33aa12 310daf02a8c8 b8d4db90e3b7 2f9269d5f045 ec6aa63c2e14
  8b16edcf54a0 04f7255fef13 fab18f0937fd d65437d88a57 d296d22812cc 42022fb97258 e348e7f603e1
`;

/**
 * The name of the file that states which version of a server's scripts Kith ships. An edit changes the version, but not
 * this name. The file is empty, so it does not affect the version itself.
 */
export function stampOf(version: string): string {
  return `shipped-${version}`;
}

/** Whether a version of Kith has shipped exactly these scripts. */
export function wasShipped(version: string, fileNames: readonly string[]): boolean {
  return (
    fileNames.includes(stampOf(version)) ||
    UNSTAMPED.includes(version.slice(0, 12)) ||
    engineOfOlderUpload(version) !== null
  );
}
