import java.util.Arrays;
import java.util.Scanner;

/** Sorts numbers, and prints every third. Like most programs, it joins strings. */
public class Main {
    public static void main(String[] arguments) {
        Scanner input = new Scanner(System.in);
        int[] numbers = new int[input.nextInt()];
        Arrays.setAll(numbers, index -> input.nextInt());
        Arrays.sort(numbers);
        for (int index = 0; index < numbers.length; index += 3) {
            System.out.print(numbers[index] + "\n");
        }
    }
}
