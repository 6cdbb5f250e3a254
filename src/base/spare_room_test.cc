#include "base/spare_room.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace banyan {
namespace {

TEST(SpareRoom, is_given_back_and_the_content_stays) {
  std::string text(100, 'x');
  text.reserve(100'000);
  free_spare_room(text);
  EXPECT_EQ(text, std::string(100, 'x'));
  EXPECT_LT(text.capacity(), 200U);

  std::vector<std::unique_ptr<int>> numbers;
  numbers.reserve(1000);
  numbers.push_back(std::make_unique<int>(7));
  free_spare_room(numbers);
  EXPECT_EQ(numbers.capacity(), 1U);
  EXPECT_EQ(*numbers.front(), 7);
}

}  // namespace
}  // namespace banyan
