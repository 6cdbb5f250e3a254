// VSIM.
#include "commands/vector_sets/arguments.h"
#include "commands/vector_sets/families.h"
#include "data/vector_sets/filter.h"
#include "data/vector_sets/similar.h"

namespace banyan::vector_commands {

using namespace commands;

namespace {

struct Question {
  vector_sets::Likeness likeness;
  std::optional<vector_sets::Filter> filter;
  double epsilon = 1;
  bool has_scores = false, has_attributes = false;
};

// Returns a stored vector, and moves `at` behind it.
Result<std::string> read_example(const Call& call, const VectorSet& set, std::size_t& at) {
  const Form& form = set.form();
  if (call.is(at, "ELE")) {
    const Element* const element = set.find(call.arg(at + 1));
    if (element == nullptr) return fail("element not found in set");
    at += 2;
    return form.store(form.restore(element->vector()));
  }
  TRY(std::vector<float> vector, read_vector(call, at));
  if (form.input_dimension != 0 && vector.size() != form.dimension) {
    if (vector.size() != form.input_dimension) return wrong_input_dimension(vector.size(), form);
    vector = form.project(vector);
  }
  if (vector.size() != form.dimension) return wrong_dimension(vector.size(), form);
  return store_checked(call, form, std::move(vector));
}

Result<Question> read_question(const Call& call, std::size_t at) {
  Question question;
  for (; at < call.size(); ++at) {
    const bool has_value = at + 1 < call.size();
    if (call.is(at, "WITHSCORES")) {
      question.has_scores = true;
    } else if (call.is(at, "WITHATTRIBS")) {
      question.has_attributes = true;
    } else if (call.is(at, "TRUTH")) {
      question.likeness.compares_all = true;
    } else if (call.is(at, "COUNT") && has_value) {
      TRY(question.likeness.count, read_option(call, ++at, 1, INT64_MAX));
    } else if (call.is(at, "EF") && has_value) {
      TRY(question.likeness.extra_width, read_option(call, ++at, 1, kWidthMax));
    } else if (call.is(at, "FILTER-EF") && has_value) {
      TRY(question.likeness.effort, read_option(call, ++at, 1, INT64_MAX));
    } else if (call.is(at, "EPSILON") && has_value) {
      question.epsilon = parse_double(call.arg(++at)).value_or(0);
      if (question.epsilon <= 0) return fail("invalid EPSILON");
    } else if (call.is(at, "FILTER") && has_value) {
      TRY(question.filter, vector_sets::Filter::compile(call.arg(++at)));
    } else if (!call.is(at, "NOTHREAD")) {
      return fail("syntax error in VSIM command");
    }
  }
  return question;
}

void reply_matches(resp::ReplyWriter& reply, const Question& question,
                   const std::vector<vector_sets::Match>& matches) {
  const std::size_t details = (question.has_scores ? 1U : 0U) + (question.has_attributes ? 1U : 0U);
  const bool is_map = details != 0 && reply.protocol() == resp::Protocol::resp3;
  is_map ? reply.map(matches.size()) : reply.array(matches.size() * (1 + details));
  for (const auto& [distance, element] : matches) {
    reply.bulk(element->name());
    if (is_map && details == 2) reply.array(2);
    if (question.has_scores) reply.real(score_of(distance));
    if (question.has_attributes)
      element->attributes().empty() ? reply.null() : reply.bulk(element->attributes());
  }
}

class Similarity final : public LongCommand {
 public:
  Similarity(const VectorSet& set, std::string example, Question question,
             std::shared_ptr<documents::Parser> parser)
      : question_(std::move(question)), parser_(std::move(parser)) {
    if (question_.filter)
      question_.likeness.accepts = [this](const Element& element, std::int64_t& work) {
        work -= question_.filter->work_for(element.attributes());
        return question_.filter->matches(element.attributes(), *parser_);
      };
    search_ =
        std::make_unique<vector_sets::SimilarSearch>(set, std::move(example), question_.likeness);
  }

  bool step(UnixMs /*now*/) override {
    constexpr std::int64_t kWorkOfSlice = 1'000'000;
    return search_->advance(kWorkOfSlice);
  }
  bool needs_keys() const override { return false; }
  Result<> write(resp::ReplyWriter& reply) override {
    std::vector<vector_sets::Match>& matches = search_->matches();
    const auto limit = static_cast<float>(std::min(question_.epsilon, 1.0));
    while (!matches.empty() && matches.back().distance / 2 > limit) matches.pop_back();
    reply_matches(reply, question_, matches);
    return {};
  }
  // The search may be the last that holds a set whose key has been deleted.
  std::shared_ptr<void> take_remains() override { return std::move(search_); }

 private:
  Question question_;
  const std::shared_ptr<documents::Parser> parser_;
  std::unique_ptr<vector_sets::SimilarSearch> search_;
};

Result<> vsim(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  if (set == nullptr) return call.reply.array(0), Result<>();
  std::size_t at = 2;
  TRY(std::string example, read_example(call, *set, at));
  TRY(Question question, read_question(call, at));
  Context& context = call.db.context();
  if (question.filter && context.json_parser == nullptr)
    context.json_parser = std::make_shared<documents::Parser>(context.limits.table_secret);
  set->work();
  return call.run_in_slices(std::make_shared<Similarity>(*set, std::move(example),
                                                         std::move(question), context.json_parser));
}

constexpr CommandSpec kSimilarityTable[] = {
    on_vector_set(
        {.name = "vsim",
         .summary = "Returns the elements of a vector set that are most similar to a vector.",
         .complexity = "O(log(N)) for a set of N elements; O(N) with TRUTH or a narrow filter.",
         .since = "8.0.0",
         .arity = at_least(4),
         .flags = Flag::readonly,
         .syntax = "key <example: ELE element | FP32 blob | <values: VALUES dim:integer "
                   "value:double...>> [WITHSCORES] [WITHATTRIBS] [COUNT count:integer] "
                   "[EPSILON delta:double] [EF width:integer] [FILTER expression] "
                   "[FILTER-EF effort:integer] [TRUTH] [NOTHREAD]",
         .run = vsim}),
};
static_assert(valid(kSimilarityTable));

}  // namespace

Family similarity_commands() { return kSimilarityTable; }

}  // namespace banyan::vector_commands
