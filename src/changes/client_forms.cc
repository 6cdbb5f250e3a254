#include "changes/client_forms.h"

#include <algorithm>

#include "base/number.h"
#include "data/values/field_expiry.h"
#include "data/values/stream_producers.h"

namespace banyan::changes {
namespace {

using Words = std::span<const Bytes>;
using Forms = std::optional<std::vector<OwnedWords>>;

bool is_one_of(Bytes word, std::initializer_list<Bytes> names) {
  return std::ranges::any_of(names, [&](Bytes name) { return equals_ignoring_case(word, name); });
}

// The conditions of a replicated SET were met on the source, so they are removed.
Forms set_forms(Words words) {
  const auto is_comparison = [](Bytes word) {
    return is_one_of(word, {"IFEQ", "IFNE", "IFDEQ", "IFDNE"});
  };
  const auto is_condition = [&](Bytes word) {
    return is_comparison(word) || is_one_of(word, {"NX", "XX"});
  };
  if (std::ranges::none_of(words.subspan(3), is_condition)) return std::nullopt;
  OwnedWords plain(words.begin(), words.begin() + 3);
  for (std::size_t i = 3; i < words.size(); ++i) {
    if (is_comparison(words[i])) {
      ++i;
    } else if (!is_condition(words[i])) {
      plain.emplace_back(words[i]);
    }
  }
  return {{std::move(plain)}};
}

// Valkey allows later expiry times for fields than other servers do. It replicates them in
// milliseconds, as the only number in front of FIELDS.
Forms field_expiry_forms(Words words) {
  for (std::size_t i = 2; i < words.size() && !is_one_of(words[i], {"FIELDS"}); ++i) {
    if (parse_int(words[i]).value_or(0) <= values::kFieldExpiryMax) continue;
    OwnedWords lowered(words.begin(), words.end());
    lowered[i] = std::to_string(values::kFieldExpiryMax);
    return {{std::move(lowered)}};
  }
  return std::nullopt;
}

// The options of XADD and XTRIM.
struct StreamOptions {
  OwnedWords trim;  // without LIMIT
  bool trims = false;
  bool has_limit = false;
  std::optional<Bytes> producer, message;
  std::size_t end = 2;  // the index of the first word that is not an option
};

StreamOptions stream_options(Words words) {
  StreamOptions options;
  for (std::size_t& i = options.end; i < words.size(); ++i) {
    const std::size_t left = words.size() - i - 1;
    if (is_one_of(words[i], {"MAXLEN", "MINID"}) && left >= 1) {
      options.trims = true;
      options.trim.emplace_back(words[i]);
      if (left >= 2 && is_one_of(words[i + 1], {"=", "~"})) options.trim.emplace_back(words[++i]);
      options.trim.emplace_back(words[++i]);
    } else if (is_one_of(words[i], {"KEEPREF", "DELREF", "ACKED"})) {
      options.trim.emplace_back(words[i]);
    } else if (is_one_of(words[i], {"LIMIT"}) && left >= 1) {
      options.has_limit = true;
      ++i;
    } else if (is_one_of(words[i], {"IDMP"}) && left >= 2) {
      options.producer = words[++i];
      options.message = words[++i];
    } else if (is_one_of(words[i], {"IDMPAUTO"}) && left >= 1) {
      options.producer = words[++i];
    } else if (!is_one_of(words[i], {"NOMKSTREAM"})) {
      break;
    }
  }
  return options;
}

// The primary has made the trimming threshold exact, and a client may not combine LIMIT with an
// exact threshold. A client may not give both a producer and an ID either. XIDMPRECORD needs the
// entry to exist, so trimming comes last.
Forms stream_forms(Words words, bool adds) {
  const StreamOptions options = stream_options(words);
  if (!options.has_limit && !options.producer) return std::nullopt;
  const std::string key(words[1]);
  std::vector<OwnedWords> forms;
  if (adds) {
    const Words entry = words.subspan(options.end);
    if (entry.size() < 3 || entry.size() % 2 == 0) return std::nullopt;
    if (entry[0] == "*") return forms;  // the producer has repeated a message
    forms.push_back({"XADD", key});
    forms.back().insert(forms.back().end(), entry.begin(), entry.end());
    if (options.producer)
      forms.push_back({"XIDMPRECORD", key, std::string(*options.producer),
                       options.message ? std::string(*options.message)
                                       : values::name_by_content(entry.subspan(1)),
                       std::string(entry[0])});
  }
  if (!options.trims) return forms;
  forms.push_back({"XTRIM", key});
  forms.back().insert(forms.back().end(), options.trim.begin(), options.trim.end());
  return forms;
}

}  // namespace

Forms client_forms(Words words) {
  // Every shard of a source loads the same library, so the target may already have it.
  if (words.size() == 3 && is_one_of(words[0], {"FUNCTION"}) && is_one_of(words[1], {"LOAD"}))
    return {{{"FUNCTION", "LOAD", "REPLACE", std::string(words[2])}}};
  if (words.size() > 3 && equals_ignoring_case(words[0], "SET")) return set_forms(words);
  if (words.size() < 5) return std::nullopt;
  if (equals_ignoring_case(words[0], "XADD")) return stream_forms(words, true);
  if (equals_ignoring_case(words[0], "XTRIM")) return stream_forms(words, false);
  if (is_one_of(words[0], {"HPEXPIREAT", "HSETEX"})) return field_expiry_forms(words);
  return std::nullopt;
}

std::optional<std::vector<Bytes>> narrowed_form(Words words, const KeyUse& use,
                                                const std::vector<bool>& kept) {
  const bool sets = is_one_of(use.name, {"mset", "msetnx"});
  if (sets || is_one_of(use.name, {"del", "unlink", "json.mset"})) {
    std::vector<Bytes> narrowed = {sets ? "MSET" : words[0]};
    const std::size_t step = use.name == "json.mset" ? 3 : sets ? 2 : 1;
    for (std::size_t i = 0; i < kept.size() && (i + 1) * step < words.size(); ++i)
      for (std::size_t word = 1; kept[i] && word <= step; ++word)
        narrowed.push_back(words[i * step + word]);
    return narrowed;
  }
  if (kept != std::vector{true, false}) return std::nullopt;
  using Narrowed = std::vector<Bytes>;
  if (is_one_of(use.name, {"rename", "renamenx", "move"})) return Narrowed{"DEL", words[1]};
  if (use.name == "smove") return Narrowed{"SREM", words[1], words[3]};
  if (use.name == "rpoplpush") return Narrowed{"RPOP", words[1]};
  if (use.name != "lmove" && use.name != "lmovem") return std::nullopt;
  Narrowed pop = {is_one_of(words[3], {"LEFT"}) ? "LPOP" : "RPOP", words[1]};
  if (words.size() > 6) pop.push_back(words[6]);  // after COUNT or EXACTLY
  return pop;
}

}  // namespace banyan::changes
