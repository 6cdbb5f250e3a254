#include "programs/proxy/commands/tracking_commands.h"

#include <fmt/core.h>

#include "programs/proxy/commands/access_commands.h"

namespace banyan::proxy {
namespace {

using client::Caching;

// Returns true if a CLIENT TRACKING ON command has this option.
template <class Word>
bool has_option(std::span<const Word> words, Bytes option) {
  for (std::size_t i = 3; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], option)) return true;
    if (equals_ignoring_case(words[i], "prefix")) ++i;
  }
  return false;
}

}  // namespace

// The servers check the options together with those of earlier commands. Prefixes accumulate, and
// all other options must agree with the previous command.
void run_client_tracking(const Call& call) {
  const Words words = call.words();
  Access access = call.client.login().access();
  if (equals_ignoring_case(words[2], "off")) {
    access.stop_tracking();
    return change_access(call.client, access, kOkReply, Change::other);
  }
  if (!equals_ignoring_case(words[2], "on")) return call.reply_error("ERR syntax error");
  if (access.protocol == 2 || has_option(words, "redirect"))
    return call.reply_error(
        "ERR CLIENT TRACKING through a proxy needs RESP3 (HELLO 3) and does not support REDIRECT");
  if (call.client.login().backend().prefix != nullptr)
    return call.reply_error(KeyPrefix::refusal("client tracking"));
  const client::Words command(words.begin(), words.end());
  std::vector<client::Words>& tracking = access.tracking;
  if (!has_option(words, "prefix")) {
    if (!tracking.empty() && tracking.back() == command) return call.reply_ok();
    if (tracking.size() > 1 && !has_option(words, "bcast"))
      tracking.erase(tracking.begin(), tracking.end() - 1);
  }
  tracking.push_back(command);
  access.tracker = call.client.id();
  change_access(call.client, access, kOkReply, Change::other);
}

void run_client_caching(const Call& call) {
  const Words words = call.words();
  const Access& access = call.client.login().access();
  const std::span<const std::string> mode =
      access.is_tracking() ? std::span<const std::string>(access.tracking.back())
                           : std::span<const std::string>();
  const bool opts_in = has_option(mode, "optin"), is_yes = equals_ignoring_case(words[2], "yes");
  if (!opts_in && !has_option(mode, "optout"))
    return call.reply_error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  if (!is_yes && !equals_ignoring_case(words[2], "no")) return call.reply_error("ERR syntax error");
  if (is_yes != opts_in)
    return call.reply_error(
        fmt::format("ERR CLIENT CACHING {} is only valid when tracking is enabled in {} mode.",
                    is_yes ? "YES" : "NO", is_yes ? "OPTIN" : "OPTOUT"));
  call.client.tracking().set_caching(is_yes ? Caching::yes : Caching::no);
  call.reply_ok();
}

}  // namespace banyan::proxy
