# Downloads Ruby versions that the stack lacks.
#
# Usage: ruby fetch_ruby.rb choose CACHE_DIR   in the folder of the app: prints the layer `PATH KEY` that it needs, if any
#        ruby fetch_ruby.rb fetch KEY DIR      fills DIR
#
# KITH_RUBY_MIRROR replaces both PORTABLE and HEROKU.
require 'open-uri'
require 'openssl'
require 'tempfile'
require_relative 'wishes'

# These builds, from 3.2.1 on, need only glibc 2.17.
PORTABLE = 'https://github.com/jdx/ruby/releases'
# For 3.1. Each architecture has a folder for its oldest Ubuntu, and needs that glibc.
HEROKU = 'https://heroku-buildpack-ruby.s3.dualstack.us-east-1.amazonaws.com'
HEROKU_STACKS = { 'x86_64' => ['heroku-22', '2.35'], 'arm64' => ['heroku-24/arm64', '2.39'] }.freeze
# Where the search for the newest patch release starts. Later releases are found too.
KNOWN_PATCHES = { '3.1' => 7, '3.2' => 11, '3.3' => 12, '3.4' => 10, '4.0' => 6 }.freeze
PATCH_MAX = 30
ARCH = RbConfig::CONFIG['host_cpu'].sub('aarch64', 'arm64')
GLIBC = `getconf GNU_LIBC_VERSION 2>/dev/null || true`[/[\d.]+/] || '0'
KEY = /\Aruby-(\d+\.\d+\.\d+)-#{ARCH}\z/
TIMEOUT_S = 30

def at_least?(version, least)
  Gem::Version.new(version) >= Gem::Version.new(least)
end

def portable?(version)
  at_least?(version, '3.2')
end

def runs_here?(version)
  HEROKU_STACKS.key?(ARCH) && at_least?(version, '3.1') && at_least?(GLIBC, portable?(version) ? '2.17' : HEROKU_STACKS[ARCH][1])
end

def open_archive(version, **options, &block)
  base, path = PORTABLE, "download/#{version}/ruby-#{version}.#{ARCH}_linux.tar.gz"
  base, path = HEROKU, "#{HEROKU_STACKS[ARCH][0]}/ruby-#{version}.tgz" unless portable?(version)
  base = ENV['KITH_RUBY_MIRROR'].chomp('/') unless ENV['KITH_RUBY_MIRROR'].to_s.empty?
  URI("#{base}/#{path}").open(open_timeout: TIMEOUT_S, read_timeout: TIMEOUT_S, **options, &block)
end

def published?(version)
  catch(:found) { open_archive(version, content_length_proc: ->(_) { throw :found, true }) }
rescue OpenURI::HTTPError => e
  # S3 may answer 403 for a missing file.
  raise unless e.io.status[0] == '404' || (e.io.status[0] == '403' && !portable?(version))
  false
end

def newest_of(series)
  allowed = (0..PATCH_MAX).map { |patch| "#{series}.#{patch}" }.select { |version| fits?(required, version) }
  known, later = allowed.partition { |version| at_least?("#{series}.#{KNOWN_PATCHES.fetch(series, 0)}", version) }
  later.take_while { |version| published?(version) }.last || known.reverse.find { |version| published?(version) }
end

def find_version(wish)
  return wish if wish&.count('.') == 2 && runs_here?(wish) && published?(wish)
  # Locked gems may be old, so a range gets its oldest minor version.
  all = wish ? [minor(wish)] : KNOWN_PATCHES.keys | required.filter_map { |range| range[/\d+\.\d+/] }
  all.lazy.select { |series| runs_here?(series) }.filter_map { |series| newest_of(series) }.first
end

def choose(cache)
  wish = preferred
  suits = ->(version) { fits?(required, version) && fits?([*wish], version) }
  return if other_engine? || suits.call(RUBY_VERSION)
  last = text_of("#{cache}/last-ruby")[KEY, 1]
  begin
    version = last && last == wish ? last : find_version(wish)
    warn "       No build of Ruby #{wish || required.join(', ')} is published for #{ARCH} with glibc #{GLIBC}" unless version
  rescue StandardError => e
    warn "       Cannot look up other Ruby versions: #{e.message}"
  end
  version ||= last if last && suits.call(last)
  puts ".kith/ruby ruby-#{version}-#{ARCH}" if version
end

def fetch(key, folder)
  version = key[KEY, 1] or refuse "Invalid Ruby layer key \"#{key}\"."
  Tempfile.create do |archive|
    open_archive(version) { |answer| IO.copy_stream(answer, archive.path) }
    system('tar', '-xzf', archive.path, '-C', folder, "--strip-components=#{portable?(version) ? 1 : 0}",
           '--no-same-owner', '--exclude=share/ri', exception: true)
  end
  raise 'the archive has no bin/ruby' unless File.executable?("#{folder}/bin/ruby")
  File.write("#{folder}/key", key)
rescue StandardError => e
  refuse "Cannot fetch Ruby #{version}: #{e.message}.", 'Push again when this host reaches the network.'
end

ARGV.shift == 'choose' ? choose(*ARGV) : fetch(*ARGV)
