// Saves and loads suggestions.
#include <cmath>

#include "data/suggestions/suggestions.h"

namespace banyan::suggestions {
namespace {

class SuggestionsLoader final : public encodings::FigureLoader<Suggestions> {
 public:
  explicit SuggestionsLoader(std::uint64_t version) : version_(version) {}

  Result<bool> step(encodings::FigureReader& in) override {
    if (!left_) {
      TRY(left_, in.number());
      return left_ == 0;
    }
    TRY(const std::string text, read_text(in));
    TRY(const double score, in.real());
    TRY(const std::string payload, version_ == 0 ? std::string() : read_text(in));
    if (version_ >= 2) TRY_DO(in.number());
    if (std::isnan(score)) return in.corrupt("the score of a suggestion is not a number");
    if (text.empty() || text.size() > 4 * kCharactersMax ||
        folded_characters(text).size() > kCharactersMax)
      return in.corrupt("a suggestion is empty or too long");
    all_.put({text, static_cast<float>(score), payload});
    return --*left_ == 0;
  }
  Suggestions take() override { return std::move(all_); }
  std::size_t forget() override { return std::exchange(all_, {}).memory_bytes(); }

 private:
  static Result<std::string> read_text(encodings::FigureReader& in) {
    TRY(const Bytes text, in.text());
    if (!text.empty() && !text.ends_with('\0')) return in.corrupt("a text has no end");
    return std::string(text.substr(0, text.size() - 1));
  }

  const std::uint64_t version_;
  std::optional<std::uint64_t> left_;
  Suggestions all_;
};

}  // namespace

void save(encodings::FigureWriter& out, const Suggestions& all) {
  out.number(all.size());
  out.rows(all.size(), [&](std::size_t rank) -> std::size_t {
    const Suggestion each = all.at(rank);
    out.text([&] { return std::string(each.text) + '\0'; });
    out.real(each.score);
    out.text([&] { return std::string(each.payload) + '\0'; });
    return 256;
  });
}

encodings::LoaderOf<Suggestions> suggestions_loader(std::uint64_t version) {
  return std::make_unique<SuggestionsLoader>(version);
}

}  // namespace banyan::suggestions
