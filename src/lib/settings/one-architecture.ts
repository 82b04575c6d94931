/** The app feature that turns off variants of releases for other architectures. */
export const ONE_ARCHITECTURE = 'one-architecture';
