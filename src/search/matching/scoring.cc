// The explanations have the texts of Redis.
#include "search/matching/scoring.h"

#include <fmt/core.h>

#include "search/matching/rarity.h"

namespace banyan::search {
namespace {

template <class... Values>
void add_reason(std::vector<tree::Tree>* to, const std::vector<tree::Tree>& parts,
                fmt::format_string<Values...> line, Values&&... values) {
  if (to != nullptr)
    to->push_back(tree::reason(fmt::format(line, std::forward<Values>(values)...), parts));
}

// Both lists are sorted. A word in a later field is as far away as it is from the beginning of that
// field.
std::uint64_t least_distance(const std::vector<Position>& a, const std::vector<Position>& b) {
  std::uint64_t least = UINT32_MAX;
  for (auto x = a.begin(), y = b.begin(); x != a.end() && y != b.end(); *x < *y ? ++x : ++y) {
    const auto [first, last] = std::minmax(*x, *y);
    least = std::min(least, first >> 32 == last >> 32 ? last - first : (last & UINT32_MAX) + 1);
  }
  return least;
}

}  // namespace

bool Scoring::has_scores(const QueryPlan::Built& built) const {
  if (built.has_words || request_.scorer >= Scorer::docscore ||
      !index_.documents().scores.is_unused())
    return true;
  return request_.shows_scores() && (built.is_everything || needs_observers(request_.scorer));
}

void Scoring::score(const QueryPlan::Built& built, DocId base, const Window& matches,
                    double* scores, std::int64_t& work) {
  const DocumentTable& documents = index_.documents();
  if (request_.scorer > Scorer::bm25std_tanh || !built.has_words)
    return matches.for_each(
        [&](DocId offset) { scores[offset] = score_one(built, base + offset, nullptr, work); });
  matches.for_each([&](DocId offset) {
    work -= 2;
    scores[offset] = 0;
    prefetch_line(&documents.at(base + offset).length);
  });
  built.root->add_scores(matches, 1, scores);
  if (!documents.scores.is_unused() || documents.scores.get(base) != 1)
    matches.for_each([&](DocId offset) { scores[offset] *= documents.scores.get(base + offset); });
  if (request_.scorer == Scorer::bm25std_tanh)
    matches.for_each([&](DocId offset) {
      scores[offset] = std::tanh(1.0 / request_.tanh_factor * scores[offset]), work -= 4;
    });
}

tree::Tree Scoring::explain(const QueryPlan::Built& built, DocId doc, double top_score,
                            std::int64_t& work) {
  if (!has_scores(built)) return tree::text("Irrelevant token -> score is 0");
  Reasons reasons;
  top_score_ = top_score;
  (void)score_one(built, doc, &reasons, work);
  work -= 2 * std::ssize(reasons.at(0));
  return reasons[0];
}

double Scoring::score_one(const QueryPlan::Built& built, DocId doc, Reasons* reasons,
                          std::int64_t& work) {
  const Scorer scorer = request_.scorer;
  const double own = index_.documents().scores.get(doc);
  work -= 6;
  if (scorer == Scorer::hamming) return score_by_payload(doc, reasons, work);
  if (scorer == Scorer::docscore)
    return add_reason(reasons, {}, "Document's score is {:.2f}", own), own;
  Reasons parts;
  Reasons* const of_words = reasons == nullptr || scorer == Scorer::dismax ? reasons : &parts;
  const double words = built.has_words
                           ? score_part(*built.observed, doc, of_words, work).value_or(0)
                           : score_word({"*", 1, 1, {}}, doc, of_words);
  const double score = own * words;
  if (scorer == Scorer::dismax) return words;
  if (scorer == Scorer::bm25std_norm)
    return add_reason(reasons, parts,
                      "Final BM25STD.NORM: {:.2f} = Original Score: {:.2f} / Max Score: {:.2f}",
                      score / top_score_, score, top_score_),
           score;
  if (scorer <= Scorer::bm25std_tanh) {
    add_reason(reasons, parts, "Final BM25 : words BM25 {:.2f} * document score {:.2f}", words,
               own);
    if (scorer == Scorer::bm25std) return score;
    if (reasons != nullptr) parts = std::exchange(*reasons, {});
    add_reason(reasons, parts,
               "Final Normalized BM25 : tanh(stretch factor 1/{} * Final BM25 {:.2f})",
               request_.tanh_factor, score);
    return std::tanh(1.0 / request_.tanh_factor * score);
  }
  const int distance = built.has_words ? distance_of_words(*built.observed, doc) : 1;
  if (scorer == Scorer::bm25) {
    add_reason(reasons, parts, "Final BM25 : words BM25 {:.2f} * document score {:.2f} / slop {}",
               words, own, distance);
    return score / distance;
  }
  const std::uint32_t length = index_.documents().at(doc).length;
  const std::uint32_t norm = scorer == Scorer::tfidf && length != 0
                                 ? recount_.top_frequency(doc, work)
                                 : std::max(length, 1U);
  add_reason(reasons, parts,
             "Final TFIDF : words TFIDF {:.2f} * document score {:.2f} / norm {} / slop {}", words,
             own, norm, distance);
  return score / norm / distance;
}

double Scoring::score_by_payload(DocId doc, Reasons* reasons, std::int64_t& work) const {
  const Source* const source = index_.extractor().payload_source();
  const Bytes wanted = request_.payload;
  Value payload;
  if (source != nullptr && !wanted.empty())
    payload = source->load({}, *indexes_.entry_of(index_.documents().at(doc).key()), 0);
  work -= 100 + std::ssize(payload.text) / 4;
  if (wanted.empty() || payload.text.size() != wanted.size())
    return add_reason(reasons, {}, "Payloads provided to scorer vary in length"), 0;
  int bits = 0;
  for (std::size_t i = 0; i < wanted.size(); ++i)
    bits += std::popcount(static_cast<unsigned char>(wanted[i] ^ payload.text[i]));
  add_reason(reasons, {},
             "String length is {}. Bit count is {}. Result is (1 / count + 1) = {:.2f}",
             wanted.size(), bits, 1.0 / (bits + 1));
  return 1.0 / (bits + 1);
}

// Returns nullopt if the document has not matched this part.
std::optional<double> Scoring::score_part(Observed& whole, DocId doc, Reasons* reasons,
                                          std::int64_t& work) {
  double weight = 1;
  Observed& part = whole.simplified(weight);
  const Query::Kind kind = part.query.kind;
  positions_.clear();
  work -= 4 + std::ssize(whole.children);
  if (!part.find(doc, positions_)) return std::nullopt;
  if (part.is_word()) {
    double frequency = 0;
    for (const Position position : positions_)
      frequency += index_.definition().fields[position >> 32].weight;
    const std::string text =
        reasons != nullptr && kind == Query::Kind::term ? spelled(part.query) : "";
    return score_word(
        {text.empty() ? *part.term : text, weight, frequency, static_cast<double>(part.estimate)},
        doc, reasons);
  }
  if (kind == Query::Kind::optional)
    if (const std::optional<double> score = score_part(*part.children[0], doc, reasons, work))
      return score;
  if (part.query.field || kind == Query::Kind::optional || kind == Query::Kind::negation ||
      part.children.empty()) {
    const bool counts = (kind == Query::Kind::range || kind == Query::Kind::radius) &&
                        needs_observers(request_.scorer);
    return counts ? score_word({"", weight, 1, {}}, doc, reasons)
                  : (add_reason(reasons, {}, "Irrelevant token -> score is 0"), 0);
  }
  Reasons parts;
  double sum = 0;
  const bool takes_best = request_.scorer == Scorer::dismax && kind != Query::Kind::all_of;
  for (Observed* const child : part.children) {
    const double score =
        score_part(*child, doc, reasons == nullptr ? nullptr : &parts, work).value_or(0);
    sum = takes_best ? std::max(sum, score) : sum + score;
  }
  if (request_.scorer == Scorer::dismax)
    add_reason(reasons, parts, "{:.2f} = Weight {:.2f} * children DISMAX {:.2f}", weight * sum,
               weight, sum);
  else
    add_reason(reasons, parts, "(Weight {:.2f} * {} {:.2f})", weight,
               request_.scorer > Scorer::bm25 ? "total children TFIDF" : "children BM25", sum);
  return weight * sum;
}

double Scoring::score_word(const Word& word, DocId doc, Reasons* reasons) const {
  const auto [text, weight, frequency, documents] = word;
  const double all = index_.documents().live_count(), mean = index_.mean_length();
  if (request_.scorer == Scorer::dismax) {
    add_reason(reasons, {}, "DISMAX {:.2f} = Weight {:.2f} * Frequency {:g}", weight * frequency,
               weight, frequency);
    return weight * frequency;
  }
  if (request_.scorer <= Scorer::bm25std_tanh) {
    const std::uint32_t length = index_.documents().at(doc).length;
    const double rarity = documents ? bm25_rarity(all, *documents) : 1;
    const double score = bm25_score(weight * rarity, frequency, length, mean);
    add_reason(reasons, {},
               "{0}: ({1:.2f} = Weight {2:.2f} * IDF {3:.2f} * (F {4:.2f} * (k1 1.2 + 1)) / (F "
               "{4:.2f} + k1 1.2 * (1 - b 0.75 + b 0.75 * Doc Len {5} / Average Doc Len {6:.2f})))",
               text, score, weight, rarity, frequency, length, mean);
    return score;
  }
  const double rarity = documents ? tfidf_rarity(all, *documents) : 1;
  if (request_.scorer == Scorer::bm25) {
    const double score =
        weight * rarity * frequency / (frequency + double{kBm25K1} * (0.5 + 0.5 * mean));
    add_reason(reasons, {},
               "({0:.2f} = Weight {1:.2f} * IDF {2:.2f} * F {3:g} / (F {3:g} + k1 1.2 * (1 - b 0.5 "
               "+ b 0.5 * Average Len {4:.2f})))",
               score, weight, rarity, frequency, mean);
    return score;
  }
  add_reason(reasons, {}, "(TFIDF {:.2f} = Weight {:.2f} * TF {:g} * IDF {:.2f})",
             weight * frequency * rarity, weight, frequency, rarity);
  return weight * frequency * rarity;
}

// This is the length of the vector of the least distances between neighbouring parts of the query.
int Scoring::distance_of_words(Observed& root, DocId doc) {
  double weight = 1, squares = 0;
  int matched = 0;
  previous_.clear();
  for (Observed* const child : root.simplified(weight).children) {
    positions_.clear();
    matched += child->find(doc, positions_) ? 1 : 0;
    if (positions_.empty()) continue;
    std::ranges::sort(positions_);
    if (!previous_.empty())
      squares += std::pow(static_cast<double>(least_distance(previous_, positions_)), 2);
    previous_.swap(positions_);
  }
  return std::max(squares != 0 ? static_cast<int>(std::min(std::sqrt(squares), 1e9)) : matched - 1,
                  1);
}

}  // namespace banyan::search
