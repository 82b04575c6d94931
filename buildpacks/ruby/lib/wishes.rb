# Reads the Ruby version that the app in the current folder asks for.

RUBY_LINE = /\A\s*ruby[\s(]+(.+)/

def refuse(*lines)
  puts lines
  exit 1
end

def text_of(path)
  return '' unless File.file?(path)
  File.read(path, mode: 'rb:bom|utf-8').encode('UTF-8', invalid: :replace).gsub(/\r\n?/, "\n")
end

def minor(version)
  version.split('.').first(2).join('.')
end

# A plain version accepts any patch release of its minor version.
def fits?(wishes, version)
  wishes.any? { |wish| minor(wish) == minor(version) } || Gem::Requirement.new(*wishes).satisfied_by?(Gem::Version.new(version))
end

# The arguments of the Gemfile's `ruby` line.
def ruby_arguments
  text_of('Gemfile').lines.filter_map { |line| line[RUBY_LINE, 1] }.first.to_s.sub(/\s#.*/, '')
end

def other_engine?
  ruby_arguments.match?(/engine[^_]/) && !ruby_arguments.match?(/["']ruby["']/)
end

def named_file
  ruby_arguments[/file:\s*["']([^"']+)["']/, 1]
end

# The versions or ranges that the Gemfile insists on. Empty if only running it could tell.
def required
  words = named_file ? [text_of(named_file).strip.delete_prefix('ruby-')] : ruby_arguments.sub(/,\s*:?(engine|patchlevel).*/, '').scan(/["']([^"']+)["']/).flatten
  wishes = words.map { |wish| wish.sub(/-?p\d+\z/, '') }
  wishes.all?(Gem::Requirement::PATTERN) ? wishes : []
end

def version_in(file)
  pattern = file == 'Gemfile.lock' ? /^RUBY VERSION\n\s+ruby (\d+\.\d+\.\d+)(?!.*\()/ : /^\s*(?:ruby[-\s=]*)?["']?(\d+\.\d+(?:\.\d+)?)/
  text_of(file)[pattern, 1]
end

# The first version named by the app that the Gemfile allows, if any.
def preferred
  named = [*named_file, 'Gemfile.lock', '.ruby-version', '.tool-versions'].filter_map { |file| version_in(file) }
  exact = required.filter_map { |wish| wish[/\A=?\s*(\d+\.\d+\.\d+)\z/, 1] }
  (exact + named).find { |version| fits?(required, version) }
end
