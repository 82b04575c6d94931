# Prints `packages` if composer.json requires any (not counting PHP and extensions), and `compile` if it has that
# script.
manifest() {
  php -r '
    $json = json_decode(file_get_contents("composer.json"), true);
    if (!is_array($json)) { echo json_last_error_msg(); exit(1); }
    foreach ($json["require"] ?? [] as $name => $_) if (str_contains($name, "/")) { echo "packages\n"; break; }
    if (isset($json["scripts"]["compile"])) echo "compile\n";'
}
