// Puts tags around the words of a text that a query has found, and chooses the passages of a
// summary. The rules are those of Redis, except that no character is ever cut.
//
// Vocabulary   A *mark* is such a word. Marks that are at most eight words apart form a *passage*,
//              whose score is the sum of those of its different terms.
// Threads      None; pure functions.
#pragma once

#include "search/requests/request.h"

namespace banyan::search {

// Marks that are further apart belong to different passages.
inline constexpr std::uint32_t kWordsBetweenMarksMax = 8;

struct Mark {
  std::size_t begin, end;
  std::uint32_t position;  // among the words of the text
  const void* term = nullptr;
  double score = 0;
};

std::string with_tags(Bytes text, std::span<const Mark> marks, const Marking& tags);
// `tags` may be null. Without marks, the summary is the beginning of the text.
std::string summary_of(Bytes text, std::span<const Mark> marks, const Marking& summary,
                       const Marking* tags);

}  // namespace banyan::search
