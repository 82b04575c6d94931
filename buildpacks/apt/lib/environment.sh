# environment.sh ROOT: prints the exports that let programs find the packages in ROOT, which they know as $KITH_APT.
set -eu
shopt -s nullglob
cd "$1"

# search NAME FOLDER...: puts the folders that exist at the start of a search path.
search() {
  local folder found=
  for folder in "${@:2}"; do [ ! -d "$folder" ] || found+=":\$KITH_APT/$folder"; done
  [ -z "$found" ] || echo "export $1=\"${found#:}\${$1:+:\$$1}\""
}

# default NAME [FOLDER]: names a data folder that the system lacks, unless the app sets the variable.
default() { [ ! -d "${2:-}" ] || [ -d "/$2" ] || echo "export $1=\"\${$1:-\$KITH_APT/$2}\""; }

missing_libraries() {
  find . -maxdepth 5 -type f \( -perm -u+x -o -name 'lib*.so*' \) -print0 |
    LD_LIBRARY_PATH=$(IFS=: && echo "${libraries[*]/#/$PWD/}") xargs -0r ldd 2>/dev/null |
    sed -n 's/^\s*\(\S*\) => not found/\1/p' | sort -u
}

libraries=({usr/,}lib/*-linux-gnu* usr/local/lib usr/lib lib)
# Programs name private folders, such as that of PulseAudio, by their absolute paths.
for name in $(missing_libraries); do
  folder=$(find . -name "$name" -printf '%h' -quit)
  [ -z "$folder" ] || [[ " ${libraries[*]} " == *" ${folder#./} "* ]] || libraries+=("${folder#./}")
done

search PATH usr/lib/postgresql/*/bin usr/local/bin {usr/,}{bin,sbin} usr/games
for name in LD_LIBRARY_PATH LIBRARY_PATH; do search $name "${libraries[@]}"; done
for name in CPATH CPPPATH INCLUDE_PATH; do search $name usr/include usr/include/*-linux-gnu*; done
search PKG_CONFIG_PATH usr/{lib/*-linux-gnu*,lib,share}/pkgconfig
search PERL5LIB usr/share/perl5 usr/lib/*/perl5/*
search GI_TYPELIB_PATH usr/lib/*/girepository-1.0
search GS_LIB usr/share/ghostscript/*/{Resource/Init,lib,Resource/Font,iccprofiles}
search MAGICK_CONFIGURE_PATH etc/ImageMagick-* usr/share/ImageMagick-*
# Fontconfig looks for fonts there.
echo 'export XDG_DATA_DIRS="$KITH_APT/usr/share:${XDG_DATA_DIRS:-/usr/local/share:/usr/share}"'
default FONTCONFIG_PATH etc/fonts
default MAGICK_CODER_MODULE_PATH usr/lib/*/ImageMagick-*/modules-*/coders
default TESSDATA_PREFIX usr/share/tesseract-ocr/*/tessdata
default GDAL_DATA usr/share/gdal
default PROJ_LIB usr/share/proj
[ ! -f usr/bin/git ] || echo 'export GIT_EXEC_PATH="$KITH_APT/usr/lib/git-core"'
