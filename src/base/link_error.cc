#include "base/link_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>

#include "base/check.h"

namespace banyan {
namespace {

constexpr std::size_t kRecentTextsMax = 16;

// The value of a field that is not the last of its line.
std::string inner_field(Bytes text) {
  std::string field(text);
  std::ranges::replace_if(
      field, [](char c) { return c == ',' || static_cast<unsigned char>(c) < ' '; }, '?');
  return field;
}

}  // namespace

std::string clean_cause(Bytes text) {
  text = text.substr(0, text.find(", with args beginning with"));
  std::string cause(text.substr(0, kCauseBytesMax));
  std::ranges::replace_if(cause, [](char c) { return c < ' ' || c > '~'; }, '?');
  if (text.size() > kCauseBytesMax) cause.replace(kCauseBytesMax - 3, 3, "...");
  return cause;
}

std::string closed_before_reply(Bytes error) {
  return fmt::format("{} before any reply; check that the peer runs and both ends agree on TLS",
                     error);
}

bool RecentTexts::add(Bytes text, Instant now) {
  const std::size_t hash = std::hash<Bytes>{}(text);
  std::erase_if(seen_, [&](const auto& each) { return now - each.second > kMemory; });
  const bool is_new =
      std::erase_if(seen_, [&](const auto& each) { return each.first == hash; }) == 0;
  if (seen_.size() == kRecentTextsMax) seen_.erase(seen_.begin());
  seen_.emplace_back(hash, now);
  return is_new;
}

bool LinkError::set(Bytes cause, Instant now) {
  if (!is_set()) since_ = now;
  std::string cleaned = clean_cause(cause);
  if (cleaned.empty()) cleaned = "an error without a text";
  const bool is_new = recent_.add(cleaned, now) && cleaned != cause_;
  cause_ = std::move(cleaned);
  return is_new;
}

bool LinkError::clear() {
  if (!is_set()) return false;
  *this = {};
  return true;
}

std::string link_error_lines(const std::vector<FailingLink>& links, Instant now) {
  std::string lines;
  for (std::size_t i = 0; i < std::min(links.size(), kLinkErrorLinesMax); ++i) {
    const FailingLink& link = links[i];
    CHECK(link.error.is_set());
    // Clients split the line at each comma, and some fail at a part without '='.
    std::string text(link.error.cause());
    std::ranges::replace(text, ',', ';');
    lines += fmt::format("link_error{}:kind={},peer={},name={},age_s={},text={}\r\n", i, link.kind,
                         inner_field(link.peer), inner_field(link.name),
                         std::max(now - link.error.since(), Duration{}) / 1s, text);
  }
  return lines;
}

}  // namespace banyan
