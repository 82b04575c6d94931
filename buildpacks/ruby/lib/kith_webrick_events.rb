# Sends server-sent events as the app writes them. Rack's handler for WEBrick would wait for the end of the body.
# Dynos load this file through RUBYOPT, so the app's command does not matter and its gems stay unchanged.
module KithWEBrickEvents
  def self.events?(headers, body)
    return false if !body.respond_to?(:each) || body.respond_to?(:to_path)
    fields = headers.to_enum.to_h { |name, value| [name.to_s.downcase, value] }
    !fields['rack.hijack'] && fields['content-type'].to_s.start_with?('text/event-stream')
  end

  def initialize(server, app)
    without_events = lambda do |env|
      status, headers, body = app.call(env)
      next [status, headers, body] unless KithWEBrickEvents.events?(headers, body)
      # Requests may share a handler, but each connection has its own thread.
      Thread.current[:kith_events] = body
      [status, headers, []]
    end
    super(server, without_events)
  end

  def service(request, response)
    super
    events = Thread.current[:kith_events] or return
    response.chunked = true unless response['content-length']
    response.body = ->(socket) { events.each { |part| socket.write(part) } }
    # Rack requires `close` even if the body is never sent, as for HEAD.
    response.define_singleton_method(:send_response) do |socket|
      super(socket)
    ensure
      events.close if events.respond_to?(:close)
    end
  ensure
    Thread.current[:kith_events] = nil
  end
end

# Requiring the handler here would load Rack before Bundler has chosen its version. Since Rack 3, it is in rackup.
TracePoint.trace(:end) do |trace|
  next unless trace.path.match?(%r{/rack(up)?/handler/webrick\.rb\z}) && trace.self.name.to_s.end_with?('::Handler::WEBrick')
  trace.self.prepend(KithWEBrickEvents) if trace.self.instance_method(:initialize).arity == 2
end
