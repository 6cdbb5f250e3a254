// Finds the home site of a key. If the key matches several patterns, the longest one wins. The
// order of the settings is ignored, because it may differ between sites.
//
// Threads   Pure functions.
#pragma once

#include <algorithm>
#include <tuple>

#include "base/glob.h"
#include "config/settings.h"

namespace banyan::node {

inline bool takes_precedence(const config::ActiveSite::Home& one,
                             const config::ActiveSite::Home& other) {
  if (one.pattern.size() != other.pattern.size()) return one.pattern.size() > other.pattern.size();
  return std::tie(one.pattern, one.site) < std::tie(other.pattern, other.site);
}

// Returns the homes in order of precedence, so the first one that matches a key is its home.
inline std::vector<config::ActiveSite::Home> homes_in_order(const config::ActiveSite& settings) {
  std::vector<config::ActiveSite::Home> homes = settings.homes;
  std::ranges::sort(homes, takes_precedence);
  return homes;
}

// Returns null if the key has no home.
inline const config::ActiveSite::Home* home_of(const config::ActiveSite& settings, Bytes key) {
  const config::ActiveSite::Home* best = nullptr;
  for (const config::ActiveSite::Home& home : settings.homes)
    if ((best == nullptr || takes_precedence(home, *best)) && glob_match(home.pattern, key))
      best = &home;
  return best;
}

}  // namespace banyan::node
