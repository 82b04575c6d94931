/** Where `kith service:install` has systemd listen for the network helper. Only the agent's user can open it. */
export const NETWORK_HELPER_SOCKET = '/run/kith-network.sock';
