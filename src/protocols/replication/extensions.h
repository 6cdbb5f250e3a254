// Extension: data that only some replicas can hold. It is named by the word that a replica of
// Banyan announces for it with REPLCONF capa.
//
// Threads   None; constants and pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace banyan::replication {

using Extension = std::string_view;

inline constexpr Extension kStreamsOfRedis8 = "rdb-14";
inline constexpr Extension kVectorSets = "banyan-vector-sets";
// An active site, and the target of a slot move, log vector sets in a form that only Banyan knows
// (data/vector_sets/exact_element.h).
inline constexpr Extension kExactVectors = "banyan-exact-vectors";
// Top-k lists are among the "filters", but only Banyan gets the same list from the same writes. No
// replica announces this word.
inline constexpr Extension kTopKLists = "top-k-lists";
inline constexpr Extension kDocuments = "banyan-json";
// Every replica since 0.5.0 announces this word, so a replica of Banyan without it is too old. A
// primary of 0.5.0 requires it for some search indexes.
inline constexpr Extension kRecentRelease = "banyan-indexes-2";
// The reply to the REPLCONF that announces kDocuments. The replica learns from it that the JSON
// writes in the stream follow our rules.
inline constexpr std::string_view kDocumentsConfirmed = "+OK banyan-json";

// Returns each extension once: those of the opaque types, and then the others.
const std::vector<Extension>& all_extensions();

bool is_in_redis_8(Extension extension);
// Returns the module with which Redis can hold the extension, or nothing.
std::string_view module_of(Extension extension);

// Why a replica that lacks an extension is refused.
struct Unfit {
  std::string for_log, for_replica;  // both continue "this server has"
  std::string reason;                // for the end of the link
};
Unfit explain_lack_of(Extension extension);

}  // namespace banyan::replication
