/** A language without a bundled buildpack. */
export type OtherLanguage = {
  readonly name: string;
  /** The argument to suggest for `buildpacks:set`, or null if there is no widely used buildpack. */
  readonly buildpack: string | null;
  /** Build output folders that git normally ignores. An app that includes one is prebuilt. */
  readonly outputs: readonly string[];
  /** The start of the hint, which goes on with the command that sets the buildpack. */
  readonly advice?: string;
};

type Known = OtherLanguage & { readonly marks: RegExp };

const AS_IMAGE = 'run `kith stack:set container -a APP`. Without Docker, try';

// The file patterns come from each buildpack's bin/detect.
const LANGUAGES: readonly Known[] = [
  {
    name: 'Elixir',
    marks: /^mix\.exs$/,
    buildpack: 'https://github.com/HashNuke/heroku-buildpack-elixir',
    outputs: ['_build'],
    advice: `For Phoenix, run \`mix phx.gen.release --docker\`, commit its files, and ${AS_IMAGE}`,
  },
  {
    name: 'Clojure',
    marks: /^(?:project\.clj|deps\.edn)$/,
    buildpack: 'heroku/clojure',
    outputs: ['target'],
  },
  { name: 'Scala', marks: /\.sbt$/, buildpack: 'heroku/scala', outputs: ['target'] },
  {
    name: '.NET',
    marks: /\.(?:slnx?|csproj|fsproj|vbproj)$/,
    buildpack: 'heroku/dotnet',
    outputs: ['publish', 'out', 'bin/Release'],
    advice: 'Add a Dockerfile, or run `kith stack:set debian-13 -a APP` and',
  },
  {
    name: 'Rust',
    marks: /^Cargo\.toml$/,
    buildpack: 'https://github.com/emk/heroku-buildpack-rust',
    outputs: ['target'],
    advice: `Add a Dockerfile that begins with "FROM rust" and runs \`cargo build --release\`, and ${AS_IMAGE}`,
  },
  {
    name: 'Crystal',
    marks: /^shard\.yml$/,
    buildpack: 'https://github.com/crystal-lang/heroku-buildpack-crystal',
    outputs: ['lib'],
  },
  { name: 'Swift', marks: /^Package\.swift$/, buildpack: null, outputs: ['.build'] },
  { name: 'Dart', marks: /^pubspec\.yaml$/, buildpack: null, outputs: ['.dart_tool'] },
  { name: 'Haskell', marks: /^(?:stack\.yaml|.*\.cabal)$/, buildpack: null, outputs: ['.stack-work'] },
  { name: 'Perl', marks: /^cpanfile$/, buildpack: null, outputs: ['local'] },
  { name: 'R', marks: /^(?:renv\.lock|init\.R)$/, buildpack: null, outputs: ['renv/library'] },
];

/** Detects the language from the file names at the app root. */
export function otherLanguage(names: readonly string[]): OtherLanguage | null {
  return LANGUAGES.find(({ marks }) => names.some((name) => marks.test(name))) ?? null;
}

/** The hint for an app that no bundled buildpack can build. */
export function wayOut({ buildpack, advice }: OtherLanguage): string {
  const set =
    buildpack === null
      ? "`kith buildpacks:set BUILDPACK -a APP` with a buildpack's git URL"
      : `\`kith buildpacks:set ${buildpack} -a APP\``;
  const ways =
    advice === undefined
      ? `Run ${set}, and push again. Peers with a Docker Engine can also build a Dockerfile`
      : `${advice} ${set}, and push again`;
  return `${ways}. If the app needs no build, run \`kith buildpacks:set procfile -a APP\``;
}
