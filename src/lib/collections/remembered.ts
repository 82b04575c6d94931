/** Caches a pure function of one immutable object, for as long as that object lives. */
export function remembered<From extends object, To extends object | string>(
  make: (from: From) => To,
): (from: From) => To {
  const known = new WeakMap<From, To>();
  return (from) => {
    let made = known.get(from);
    if (made === undefined) {
      made = make(from);
      known.set(from, made);
    }
    return made;
  };
}
