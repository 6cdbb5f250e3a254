#include "client/refusal.h"

#include <algorithm>

#include "base/number.h"

namespace banyan::client {
namespace {

// This comes from a primary that has just taken over, or that is about to be replaced.
constexpr Bytes kWithoutLease =
    "NOREPLICAS No majority of the Sentinels says that this primary still leads.";

// The exact texts of the refusals of Banyan, Redis and Valkey.
constexpr Bytes kTextsOfServers[] = {
    "CLUSTERDOWN Hash slot not served",
    "CLUSTERDOWN The cluster is down",
    "CLUSTERDOWN The cluster is down and only accepts read commands",
    "LOADING Redis is loading the dataset in memory",
    "LOADING This primary does not know yet whether it still leads.",
    "LOADING Valkey is loading the dataset in memory",
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
    "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and "
    "'allow-stale' flag is not set on the script.",
    "READONLY Can not run script with write flag on readonly replica",
    "READONLY You can't write against a read only replica.",
    "TRYAGAIN Multiple keys request during rehashing of slot",
    kWithoutLease,
};

// "3999 127.0.0.1:6381"
bool is_slot_and_address(Bytes text) {
  const std::size_t space = text.find(' '), colon = text.rfind(':');
  return space < colon && colon != Bytes::npos && parse_unsigned(text.substr(0, space)) &&
         parse_unsigned(text.substr(colon + 1));
}

bool is_text_of_server(Bytes code, Bytes error) {
  if (code == "BEHIND") return error.find(" is the primary; this replica ") != Bytes::npos;
  // A server that accepts no writes stops a script at its first write, and appends the location.
  const Bytes text = error.substr(0, error.find(" script: "));
  return std::ranges::find(kTextsOfServers, text) != std::end(kTextsOfServers);
}

}  // namespace

Bytes reason_in(Bytes replies) {
  constexpr Bytes kDiscarded = "EXECABORT Transaction discarded because of: ";
  const Bytes error = replies.substr(1, replies.find('\r') - 1);
  return error.starts_with(kDiscarded) ? error.substr(kDiscarded.size()) : error;
}

bool is_refusal(Bytes error, bool has_slots, bool is_of_script) {
  const Bytes code = error.substr(0, error.find(' '));
  if (code == "MOVED" || code == "ASK")
    return has_slots && code != error && is_slot_and_address(error.substr(code.size() + 1));
  if (!has_slots && (code == "TRYAGAIN" || code == "CLUSTERDOWN")) return false;
  if (is_of_script) return is_text_of_server(code, error);
  for (const Bytes each :
       {"TRYAGAIN", "CLUSTERDOWN", "LOADING", "READONLY", "MASTERDOWN", "UNBLOCKED", "BEHIND"})
    if (code == each) return true;
  return error.starts_with(kWithoutLease);
}

bool holds_for_all_attempts(Bytes error) {
  const Bytes code = error.substr(0, error.find(' '));
  return code == "WRONGTYPE" || code == "NOGROUP" || code == "BUSYGROUP" || code == "UNCERTAIN";
}

}  // namespace banyan::client
