#include "programs/proxy/command_line.h"

#include "options/parse.h"
#include "programs/proxy/listener_options.h"
#include "programs/proxy/nutcracker_options.h"
#include "programs/proxy/operation_options.h"

namespace banyan::proxy {
namespace {

// The options that parse_command_line() reads.
options::Table own_options(Listeners& listeners, options::Request& request) {
  return {basic_options(listeners), pool_options(listeners.settings.pools),
          read_options(listeners.settings.pools), options::general_options(request)};
}

}  // namespace

options::Program describe_program() {
  Listeners listeners;
  options::Request request = {};
  NutcrackerOptions nutcracker;
  options::Table table = own_options(listeners, request);
  table.push_back(operation_options(listeners.settings.operation));
  table.push_back(nutcracker_options(nutcracker));
  return options::without_setters(
      {.name = "banyan-proxy",
       .summary = "a proxy that makes many Redis servers look like one",
       .version = options::version_of("proxy"),
       .forms = {"banyan-proxy --listen ADDRESS URL... [OPTION...]",
                 "banyan-proxy FILE [OPTION...]", "banyan-proxy -c NUTCRACKER.YML [OPTION...]"},
       .description =
           "Clients use the proxy like a single server. It stands in front of one server, a group "
           "with Sentinels, a cluster or a ring of servers, and follows failovers and moved slots "
           "for its clients.\n"
           "An ADDRESS is PORT (on 127.0.0.1), HOST:PORT or /path/to/socket. A URL names "
           "servers:\n"
           "  redis://host[:port][/database]        one server\n"
           "  redis+sentinel://s1[:port],s2/group   the group that these Sentinels watch\n"
           "  redis+cluster://node1[:port],node2    a cluster\n"
           "FILE is a settings file such as /etc/banyan/proxy.conf. Each of its lines is an option "
           "without the leading dashes.\n"
           "With -c, the proxy takes the place of nutcracker (Twemproxy), with the same "
           "configuration file and the same options.",
       .table = std::move(table),
       .examples = {"banyan-proxy --listen 6380 redis+cluster://10.0.0.1,10.0.0.2 --workers 2",
                    "banyan-proxy --listen 6380 redis+sentinel://10.0.0.1,10.0.0.2/mymaster"}});
}

bool are_for_nutcracker(const std::vector<std::string>& arguments) {
  Listeners listeners;
  options::Request request = {};
  // On its own, -v asks for the version. For nutcracker it is followed by a log level.
  if (arguments.size() == 1 && options::mentions(options::general_options(request), arguments))
    return false;
  return !arguments.empty() && !options::mentions(basic_options(listeners), arguments);
}

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  CommandLine parsed;
  Listeners listeners;
  TRY_DO(options::parse(own_options(listeners, parsed.request), arguments));
  if (parsed.request != options::Request::run) return parsed;
  TRY(parsed.settings, complete_listeners(std::move(listeners)));
  return parsed;
}

}  // namespace banyan::proxy
