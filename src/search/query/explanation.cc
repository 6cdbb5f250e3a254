// The text of FT.EXPLAIN. Programs such as Redis Insight parse it, so it has the form that Redis
// gives it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "search/analysis/sounds.h"
#include "search/query/query.h"

namespace banyan::search {
namespace {

class Explainer {
 public:
  explicit Explainer(const Definition& definition) : definition_(definition) {}

  void write(const Query& query, std::size_t depth, bool is_within_tags = false) {
    const Query& first =
        query.kind == Kind::any_of && !query.children.empty() ? query.children[0] : query;
    const bool is_tag = !is_within_tags && names_tag(first) &&
                        std::ranges::all_of(query.children, [&](const Query& each) {
                          return names_tag(each) && each.field == first.field;
                        });
    text.append(2 * depth, ' ') += fields_of(query);
    text += is_tag ? fmt::format("TAG:@{} {{", name_of_field(first)) : head_of(query);
    if (is_tag || !query.children.empty()) {
      text += '\n';
      if (query.children.empty()) write(query, depth + 1, true);
      for (const Query& child : query.children) write(child, depth + 1, is_tag);
      text.append(2 * depth, ' ') += '}';
    }
    if (!is_within_tags) text += attributes_of(query);
    text += '\n';
  }

  std::string text;

 private:
  using Kind = Query::Kind;

  static bool names_tag(const Query& query) {
    return query.field && (query.kind == Kind::term || query.kind == Kind::pattern);
  }
  static bool is_phrase(const Query& query) {
    return query.kind == Kind::all_of && query.slop == 0U && query.children[0].is_exact;
  }
  Bytes name_of_field(const Query& query) const { return definition_.fields[*query.field].name; }

  std::string fields_of(const Query& query) const {
    if (query.text_fields == nullptr) return "";
    std::vector<Bytes> names;
    for (const Field& field : definition_.fields)
      if (field.type == FieldType::text && (*query.text_fields)[definition_.number_of(field)])
        names.emplace_back(field.name);
    return names.empty() ? "@NULL:" : fmt::format("@{}:", fmt::join(names, "|"));
  }

  static std::string head_of_pattern(const Query& query) {
    constexpr std::pair<Bytes, Bytes> kAround[] = {{"PREFIX{", "*}"},
                                                   {"SUFFIX{*", "}"},
                                                   {"INFIX{*", "*}"},
                                                   {"WILDCARD{", "}"},
                                                   {"FUZZY{", "}"}};
    const auto [before, after] = kAround[std::to_underlying(query.form)];
    return fmt::format("{}{}{}", before, query.text, after);
  }

  std::string head_of(const Query& query) const {
    switch (query.kind) {
      case Kind::nothing:
        return "<empty>";
      case Kind::everything:
        return "<WILDCARD>";
      case Kind::all_of:
        return is_phrase(query) ? "EXACT {" : "INTERSECT {";
      case Kind::any_of:
        return "UNION {";
      case Kind::negation:
        return "NOT{";
      case Kind::optional:
        return "OPTIONAL{";
      case Kind::term:
        return query.text.empty() ? "\"\"" : spelled(query) + (query.is_added ? "(expanded)" : "");
      case Kind::pattern:
        return head_of_pattern(query);
      case Kind::range:
        return fmt::format("NUMERIC {{{:f} {} @{} {} {:f}}}", query.low,
                           query.excludes_low ? "<" : "<=", name_of_field(query),
                           query.excludes_high ? "<" : "<=", query.high);
      case Kind::radius:
        return fmt::format("GEO {}:{{{:f},{:f} --> {:f} m}}", name_of_field(query), query.low,
                           query.high, query.metres);
      case Kind::vector_range:
        return fmt::format(
            "VECTOR {{Vectors that are within {:g} distance radius in vector index associated with "
            "field @{}}}",
            query.high, name_of_field(query));
      case Kind::missing:
        return fmt::format("ISMISSING{{{}}}", name_of_field(query));
      case Kind::shape:
        break;
    }
    return fmt::format("GEOSHAPE{{{} {}}}", kRelationNames[std::to_underlying(query.relation)],
                       query.text);
  }

  static std::string attributes_of(const Query& query) {
    std::string all;
    if (query.weight != 1) all += fmt::format(" $weight: {:g};", query.weight);
    if (query.slop && !is_phrase(query)) all += fmt::format(" $slop: {};", *query.slop);
    if ((query.slop || query.is_in_order) && !is_phrase(query))
      all += fmt::format(" $inorder: {};", query.is_in_order);
    return all.empty() ? all : " => {" + all + " }";
  }

  const Definition& definition_;
};

}  // namespace

std::string spelled(const Query& word) {
  if (!word.is_stem) return word.text;
  return word.text.starts_with(kSoundMark) ? '<' + word.text.substr(1) : '+' + word.text;
}

std::string explain(const Query& query, const Request& request, const Definition& definition) {
  Explainer explainer(definition);
  if (!request.nearest) return explainer.write(query, 0), explainer.text;
  explainer.text = "VECTOR {";
  if (query.kind != Query::Kind::everything) {
    explainer.text += '\n';
    explainer.write(query, 1);
    explainer.text += "} => {";
  }
  const Distance& distance = request.distances[0];
  return fmt::format(
      "{}K={} nearest vectors to `${}` in vector index associated with field @{}, yields distance "
      "as `{}`}}\n",
      explainer.text, request.nearest->count, distance.parameter, distance.field, distance.name);
}

}  // namespace banyan::search
