dpkg -s maven libmaven-compiler-plugin-java libmaven-install-plugin-java \
  libmaven-jar-plugin-java libmaven-resources-plugin-java libsurefire-java >/dev/null
# A build in a container cannot see Debian's repository, so one build here collects what it needs.
ln -s /usr/share/maven-repo .repository
mvn -q -B -s settings.xml -Dmaven.repo.local="$PWD/.used" -DskipTests install >&2
rm -r .repository .used/example */target
mv .used .repository
