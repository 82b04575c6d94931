# The wrapper gets the Gradle on the PATH from an archive beside it.
program=$(command -v gradle)
mkdir -p gradle/wrapper
ln -s "$(dirname "$(dirname "$(readlink -f "$program")")")" local
zip -qr0 gradle/wrapper/local.zip local/bin local/lib
rm local
gradle -q --no-daemon --offline -g .gradle/home wrapper --gradle-distribution-url local.zip
# As git on Windows leaves it.
sed -i 's/$/\r/' gradlew gradle/wrapper/gradle-wrapper.properties
chmod -x gradlew
