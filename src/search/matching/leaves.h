// The matchers that read an index: words, tags, ranges, circles, shapes and distances.
//
// Threads   See matcher.h.
#pragma once

#include "search/index/index.h"
#include "search/matching/matcher.h"
#include "search/matching/measure.h"

namespace banyan::search {

std::unique_ptr<Matcher> match_everything(const Index& index);
// Tags add nothing to the score.
std::unique_ptr<Matcher> match_tag(const Postings& postings);
// `fields` is null for all. The score is that of BM25.
std::unique_ptr<Matcher> match_word(const Index& index, const Postings& postings,
                                    std::shared_ptr<const FieldSet> fields);
// Lists the documents of a range or a radius at once if there are at most `listed_max`, which is
// then reduced by their number. Otherwise the matcher tests each candidate.
std::unique_ptr<Matcher> match_numbers(const Index& index, const Query& query,
                                       std::size_t& listed_max);
// Compares the shapes themselves wherever their boxes meet.
std::unique_ptr<Matcher> match_shapes(const Indexes& indexes, const Index& index,
                                      const Query& query);
// Lists the documents that the graph finds within the radius. If there is no graph, or if they are
// more than `listed_max`, the matcher tests each candidate.
std::unique_ptr<Matcher> match_distances(const Measure& measure, const Query& query,
                                         std::size_t listed_max);

}  // namespace banyan::search
