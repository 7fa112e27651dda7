//! Labels of scores.

labels! {
    ScorePoints "Points" "分数"
    PointsByGroup "Points by group" "各子任务得分"
    LosesPoints "Loses points" "分数降低"
    GainsPoints "Gains points" "分数提高"
    OnlyScoresChange "The same verdict with another score: {}" "结果相同但分数改变：{} 个"
}
