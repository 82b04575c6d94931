/** The name under which the private key of the cluster's ACME account is sealed. */
export const ACME_KEY_NAME = 'acme-account';
