# shellcheck shell=bash
# Part of a dyno's profile. With a full path, Ruby still starts if the app sets its own RUBYLIB.
# RUBYOPT cannot quote spaces, though.
case $HOME in
  *[[:space:]]*) export RUBYLIB="${RUBYLIB:+$RUBYLIB:}$HOME/.kith/rubylib" RUBYOPT="${RUBYOPT:+$RUBYOPT }-rkith_webrick_events" ;;
  *) export RUBYOPT="${RUBYOPT:+$RUBYOPT }-r$HOME/.kith/rubylib/kith_webrick_events" ;;
esac
