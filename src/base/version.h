// The versions that programs, replies and files name.
#pragma once

#include <string_view>

namespace banyan {

inline constexpr std::string_view kBanyanVersion = "0.5.0";
// The Redis version whose behaviour we match.
inline constexpr std::string_view kRedisVersion = "8.8.0";
inline constexpr int kRedisVersionNumber = 0x080800;

}  // namespace banyan
