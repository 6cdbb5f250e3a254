// The refusal of a peer that runs a Banyan older than the previous release. All programs use this
// wording, which docs/reference/messages.md explains.
//
// Threads   None; pure functions.
#pragma once

#include <string>
#include <string_view>

namespace banyan {

// `version` is the `banyan_version` of a peer's INFO, or empty if it runs another product.
constexpr bool is_too_old(std::string_view version) {
  return version.starts_with("0.") && version.find('.', 2) == 3 && version[2] < '5';
}
static_assert(is_too_old("0.4.1") && !is_too_old("0.5.0") && !is_too_old("0.10.0") &&
              !is_too_old("1.0.0") && !is_too_old(""));

// `peer` is a name such as "the shard 10.0.0.1:6379". `version` is empty if the peer was recognised
// by a feature that it lacks.
inline std::string too_old(std::string_view peer, std::string_view version = {}) {
  std::string text(peer);
  text += version.empty() ? " runs a version of Banyan before 0.5.0" : " runs Banyan ";
  text += version;
  return text + ", which is too old; upgrade in steps, first to 0.5.0";
}

}  // namespace banyan
