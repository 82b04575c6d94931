#compdef kith
_kith() {
  local -a commands
  commands=(
@commands@
  )
  if (( CURRENT == 2 )); then _describe command commands; else _values flag @FLAGS@; fi
}
compdef _kith kith
