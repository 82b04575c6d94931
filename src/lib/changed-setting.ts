/** The value of a setting after a change: undefined keeps the present one, and null restores the default. */
export function changedSetting<Value>(
  given: Value | null | undefined,
  present: Value | undefined,
  byDefault: Value,
): Value {
  return (given === undefined ? present : given) ?? byDefault;
}
