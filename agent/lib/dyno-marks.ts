/* How the router recognizes dynos that it must stop while their agent is away. */

/** A container's label, with the dyno's id. */
export const DYNO_LABEL = 'kith.dyno';
/** In the environment of a dyno without a namespace. Its value ends with a slash and the dyno's id. */
export const OWNER_VARIABLE = 'KITH_OWNER';
