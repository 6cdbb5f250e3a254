#include "search/rows/pipeline.h"

#include "search/rows/account.h"

namespace banyan::search {

Pipeline::Pipeline(std::vector<Stage> stages, std::size_t bytes_max) : bytes_max_(bytes_max) {
  for (Stage& each : stages) {
    Step& step = steps_.emplace_back(std::move(each));
    const Stage& stage = step.stage;
    if (stage.kind == Stage::Kind::group)
      step.grouping = std::make_unique<Grouping>(stage.keys, stage.reductions,
                                                 Grouping::Limits{bytes_max, stage.groups_max});
    else if (stage.kind == Stage::Kind::fuse)
      step.fuser = std::make_unique<Fuser>(*stage.fusion);
    else if (!stage.keys.empty())
      step.ranking = std::make_unique<Ranking>(stage.keys, stage.offset, stage.count);
  }
}

Result<> Pipeline::feed(std::size_t first, Row& row, std::int64_t& work) {
  constexpr std::int64_t kWorkOfRow = 15;
  for (Step& step : std::span(steps_).subspan(first)) {
    const Stage& stage = step.stage;
    const std::uint64_t number = step.arrived++;
    if (step.grouping != nullptr) return step.grouping->add(row, work);
    if (step.fuser != nullptr) return step.fuser->add(row, work), Result<>();
    if (step.ranking != nullptr) return (void)step.ranking->add(row, number, work), Result<>();
    TRY(const bool passes, stage.kind == Stage::Kind::arrange
                               ? number >= stage.offset && number - stage.offset < stage.count
                               : compute(stage, row, work));
    if (!passes) return {};
    ++step.passed;
  }
  work -= kWorkOfRow + static_cast<std::int64_t>(memory_of(row) / 16);
  output_.push(row);
  return {};
}

// Runs APPLY or FILTER, and returns whether the row goes on.
Result<bool> Pipeline::compute(const Stage& stage, Row& row, std::int64_t& work) const {
  const std::size_t bytes = memory_of(row);
  work -= static_cast<std::int64_t>(size_of(stage.expression) * (8 + bytes / 64));
  TRY(Value value, evaluate(stage.expression, row));
  if (stage.kind == Stage::Kind::filter) return value.is_true();
  if (bytes + value.text.size() > bytes_max_) return too_much_memory(bytes_max_);
  set_cell(row, stage.slot, std::move(value));
  return true;
}

Result<> Pipeline::push_partial(const Row& row, std::int64_t& work) {
  if (steps_.empty() || steps_[0].grouping == nullptr)
    return fail("a shard has sent groups for a query without any");
  return steps_[0].grouping->add_partial(row, work);
}

bool Pipeline::is_satisfied() const {
  for (const Step& step : steps_)
    if (const Stage& stage = step.stage; stage.kind != Stage::Kind::apply)
      return stage.kind == Stage::Kind::arrange &&
             (stage.count == 0 || (step.ranking == nullptr && step.passed == stage.count));
  return false;
}

Result<bool> Pipeline::finish(std::int64_t& work) {
  Row row;
  std::uint64_t number = 0;
  while (finished_ < steps_.size()) {
    if (work <= 0) return false;
    Step& step = steps_[finished_];
    const Emitted emitted = step.grouping != nullptr
                                ? step.grouping->emit(row, step.stage.is_partial, work)
                            : step.ranking != nullptr ? step.ranking->emit(row, number, work)
                            : step.fuser != nullptr   ? step.fuser->emit(row, work)
                                                      : Emitted::all;
    if (emitted == Emitted::all) ++finished_;
    if (emitted != Emitted::row) continue;
    ++step.passed;
    TRY_DO(feed(finished_ + 1, row, work));
  }
  return true;
}

Found Pipeline::take(std::uint64_t total) {
  for (const Step& step : steps_)
    if (const Stage& stage = step.stage;
        stage.kind == Stage::Kind::filter || stage.kind == Stage::Kind::group || stage.sets_total)
      total = step.passed;
  return {total, std::exchange(output_, {})};
}

std::size_t Pipeline::memory_bytes() const {
  std::size_t bytes = output_.memory_bytes();
  for (const Step& step : steps_)
    bytes += step.grouping != nullptr  ? step.grouping->memory_bytes()
             : step.ranking != nullptr ? step.ranking->memory_bytes()
             : step.fuser != nullptr   ? step.fuser->memory_bytes()
                                       : 0;
  return bytes;
}

}  // namespace banyan::search
