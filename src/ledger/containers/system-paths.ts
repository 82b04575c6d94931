/** With everything in them. */
const TREES = /^\/(?:proc|sys|cgroup|dev|boot|run(?!\/media)|var\/run|(?:usr\/)?lib\/modules)(?:\/|$)/;
const WHOLE =
  /^\/(?:etc(?:\/machine-id|\/os-release)?|usr|var|tmp|var\/log|var\/lib\/docker(?:\/\w+)?)?$|^\/.*\.sock$/;
const WITHOUT_SECRETS =
  /^\/(?:etc\/(?:machine-id|os-release)|(?:usr\/)?lib\/modules|run\/udev\/data|dev\/null)$/;

/** Whether a container mounts this path to watch or control its host, rather than for data. */
export function isSystemPath(source: string): boolean {
  return TREES.test(source) || WHOLE.test(source);
}

export function isDockerSocket(source: string): boolean {
  return /^(?:\/var)?\/run\/docker\.sock$/.test(source);
}

/** Few paths are. Others hold keys, or sockets, which accept commands even in a read-only mount. */
export function isSafeToRead(source: string): boolean {
  return WITHOUT_SECRETS.test(source);
}
