/** Maps the error output of git, curl and ssh (in the C locale) to an explanation with a next step. */
const CAUSES: readonly (readonly [said: RegExp, reason: string])[] = [
  [
    /Permission denied \(publickey|Permission denied, please try again/i,
    'The server refused the deploy key. Add it to the repository: `kith repo -a APP` shows it',
  ],
  [
    /Host key verification failed|REMOTE HOST IDENTIFICATION HAS CHANGED/i,
    'The SSH server has a new host key. If you expected that, connect the repository again: kith repo:connect URL -a APP',
  ],
  [
    /Authentication failed|could not read (?:Username|Password)|returned error: 40[13]/i,
    'The server asks for a login, or refused the one it got. Connect again with --token TOKEN, or with an SSH URL and a deploy key',
  ],
  [
    /repository .*not found|could not be found or you don't have permission|does not appear to be a git repository|returned error: 404|access denied or repository not exported/i,
    'There is no such repository, or it is private. Check the URL; for a private one, use --token TOKEN or an SSH URL',
  ],
  [
    /certificate problem|certificate verif\w+ failed/i,
    'This host does not trust the certificate of the server. Install its authority on each host: update-ca-certificates',
  ],
  [/cannot run ssh|ssh: not found|ssh: No such file/i, 'This host has no ssh: install openssh-client'],
  [/couldn't find remote ref/i, 'The branch is gone'],
];

/** Summarises git's error output. For an unrecognised error, returns its first meaningful line. */
export function plainReason(complaint: string): string {
  const found = CAUSES.find(([said]) => said.test(complaint));
  if (found !== undefined) return found[1];
  const lines = complaint
    .split('\n')
    // GitLab frames its messages with lines of punctuation.
    .map((line) =>
      line
        .replace(/^remote:/, '')
        .trim()
        .replace(/^(?:fatal|error): /i, ''),
    )
    // Since version 10.1, ssh warns about old key exchange algorithms in lines that start with "** ".
    .filter((line) => /\w/.test(line) && !/^(?:hint:|warning:|\*\* )/i.test(line));
  return lines[0]?.slice(0, 500) ?? 'git failed without a message';
}
