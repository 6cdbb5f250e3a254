#include "search/matching/profile.h"

namespace banyan::search {
namespace {

tree::Tree milliseconds_of(Duration time) {
  return tree::real(std::chrono::duration<double, std::milli>(time).count());
}

Bytes type_of_matcher(const Observed& part) {
  if (part.term) return part.query.field ? "TAG" : "TEXT";
  if (part.estimate == 0) return "EMPTY";
  // In the order of Query::Kind.
  constexpr Bytes kTypes[] = {"EMPTY",
                              "WILDCARD",
                              "INTERSECT",
                              "UNION",
                              "NOT",
                              "OPTIONAL",
                              "UNION",
                              "UNION",
                              "NUMERIC",
                              "GEO",
                              "METRIC - VECTOR DISTANCE",
                              "MISSING",
                              "GEO-SHAPE"};
  return kTypes[std::to_underlying(part.query.kind)];
}

}  // namespace

tree::Tree profile_of(Observed& whole, bool is_limited) {
  constexpr Bytes kForms[] = {"PREFIX", "SUFFIX", "INFIX", "WILDCARD", "FUZZY"};
  double weight = 1;
  const Observed& part = whole.simplified(weight);
  const Query& query = part.query;
  const bool is_pattern = query.kind == Query::Kind::pattern;
  std::vector<tree::Member> members{{"Type", tree::text(type_of_matcher(part))}};
  if (part.term)
    members.push_back({"Term", tree::text(is_pattern ? std::string(*part.term) : spelled(query))});
  else if (type_of_matcher(part) == "UNION")
    members.push_back(
        {"Query type", tree::text(is_pattern ? std::string(kForms[std::to_underlying(query.form)]) +
                                                   " - " + query.text
                                             : "UNION")});
  members.push_back({"Time", milliseconds_of(part.tally->time)});
  members.push_back({"Number of reading operations", tree::integer(part.tally->matches)});
  if (part.children.empty())
    members.push_back({"Estimated number of matches", tree::integer(part.estimate)});
  if (part.children.empty() || part.estimate == 0) return tree::map(members);
  if (is_pattern && is_limited) {
    members.push_back({"Child iterators", tree::text("The number of iterators in the union is " +
                                                     std::to_string(part.children.size()))});
  } else if (query.kind == Query::Kind::negation || query.kind == Query::Kind::optional) {
    members.push_back({"Child iterator", profile_of(*part.children[0], is_limited)});
  } else {
    std::vector<tree::Tree> children;
    for (Observed* const child : part.children)
      if (child->estimate != 0) children.push_back(profile_of(*child, is_limited));
    members.push_back({"Child iterators", tree::list(children)});
  }
  return tree::map(members);
}

tree::Tree profile_of_nearest(Duration time, std::uint64_t found) {
  return tree::map({{"Type", tree::text("VECTOR")},
                    {"Time", milliseconds_of(time)},
                    {"Number of reading operations", tree::integer(found)}});
}

tree::Tree Profile::as_tree() const {
  const auto processor = [](Bytes type, Duration time, std::uint64_t count) {
    return tree::map({{"Type", tree::text(type)},
                      {"Time", milliseconds_of(time)},
                      {"Results processed", tree::integer(count)}});
  };
  const auto of_branch = [&](const BranchProfile& branch) {
    // The clock counts whole microseconds, and programs divide by this time.
    return tree::map(
        {{"Total profile time",
          milliseconds_of(std::max<Duration>(parsing + planning + branch.time + reading, 1us))},
         {"Parsing time", milliseconds_of(parsing)},
         {"Pipeline creation time", milliseconds_of(planning)},
         {"Warning", tree::list({tree::text("None")})},
         {"Iterators profile", branch.matchers},
         {"Result processors profile", tree::list({processor("Index", branch.time, branch.matches),
                                                   processor("Loader", reading, rows)})}});
  };
  return branches.size() == 1 ? of_branch(branches[0])
                              : tree::map({{"SEARCH", of_branch(branches.at(0))},
                                           {"VSIM", of_branch(branches.at(1))}});
}

}  // namespace banyan::search
